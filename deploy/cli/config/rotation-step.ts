/**
 * Chooses the next step of a rotation from the file and the nodes' reports. Pure. The marks in the file are the only
 * state of a rotation, so it can continue after any interruption, even with a copy on another machine:
 *
 * | file | means | next, when |
 * | --- | --- | --- |
 * | no mark | no rotation is in progress | append a new key as `# new` |
 * | a key is `# new` | nodes accept it | make it the first and the others `# old`, when every node accepts it |
 * | keys are `# old` | the first key signs | remove them, when every node signs with the first |
 * | the first key is `# last` | the others are gone here | end, when no node accepts another key |
 */
import type { KeyMark } from "../../../shared/config/secret-text.ts";

export interface FileKey {
  readonly id: string;
  readonly mark: KeyMark | null;
}

/** `keys`: ids, the signing one first. `null`: unknown, because of `reason`. `problem`: why the node cannot use its file. */
export type NodeKeys =
  | { readonly node: string; readonly keys: readonly string[]; readonly problem?: string }
  | { readonly node: string; readonly keys: null; readonly reason: string; readonly answers: boolean };

export type RotationStep =
  | { readonly type: "append" }
  | { readonly type: "promote"; readonly key: string }
  | { readonly type: "remove"; readonly keys: readonly string[] }
  /** Names the nodes that are not ready, and what to do. */
  | { readonly type: "wait"; readonly reasons: readonly string[] }
  | { readonly type: "done" };

export interface Rotating {
  /** In the order of the file; never empty. */
  readonly file: readonly FileKey[];
  /** The file's name for messages. */
  readonly name: string;
  readonly nodes: readonly NodeKeys[];
  /** Whether a rotation has begun: then a file without `new` and `old` means its end, otherwise the beginning. */
  readonly begun: boolean;
}

export function rotationStep(rotating: Rotating): RotationStep {
  const { file, begun } = rotating;
  const added = file.find(({ mark }) => mark === "new")?.id;
  if (added !== undefined) return waitOr(lacking(rotating, added), { type: "promote", key: added });
  const old = file.filter(({ mark }) => mark === "old").map(({ id }) => id);
  if (old.length > 0) return waitOr(nodesNotSigning(rotating), { type: "remove", keys: old });
  return begun ? waitOr(notFinished(rotating), { type: "done" }) : waitOr(inTheWay(rotating), { type: "append" });
}

const waitOr = (reasons: readonly string[], step: RotationStep): RotationStep =>
  reasons.length > 0 ? { type: "wait", reasons } : step;

const lacking = ({ nodes, name }: Rotating, key: string): readonly string[] =>
  nodes.flatMap((node) => {
    if (node.keys === null) return [unknown(node)];
    return node.keys.includes(key) ? [] : [`${node.node} does not know key ${key}: ${cureOf(node, name)}`];
  });

function nodesNotSigning({ file, nodes, name }: Rotating): readonly string[] {
  const first = file[0]?.id;
  return nodes.flatMap((node) => {
    if (node.keys === null) return [unknown(node)];
    const [signs] = node.keys;
    return signs === first ? [] : [`${node.node} still signs with key ${signs}: ${cureOf(node, name)}`];
  });
}

/** A key is in use while any node accepts it. A silent node reads the file when it starts. */
function notFinished({ file, nodes, name }: Rotating): readonly string[] {
  const reasons = nodes.flatMap((node) => {
    const [left] = unknownKeys(file, node.keys ?? []);
    return left === undefined ? [] : [`${node.node} still accepts key ${left}: ${cureOf(node, name)}`];
  });
  return reasons.length === 0 ? [] : [...reasons, "the rotation ends with the last copy"];
}

/**
 * Returns why a rotation cannot begin. A node that supports only one key could not start with two. A key that is not in
 * this file shows that another machine has begun or finished a rotation.
 */
const inTheWay = ({ file, nodes, name }: Rotating): readonly string[] =>
  nodes.flatMap((node) => {
    if (node.keys === null) return node.answers ? [unknown(node)] : [];
    const [strange] = unknownKeys(file, node.keys);
    return strange === undefined
      ? []
      : [
          `${node.node} accepts key ${strange}, which is not in ${name}: copy the newer of the two files to the other machine`,
        ];
  });

/** The person may have copied the file already, but so that the node cannot read it. */
const cureOf = (node: NodeKeys, name: string): string =>
  (node.keys === null ? undefined : node.problem) ?? `copy ${name} to its machine`;

const unknownKeys = (file: readonly FileKey[], keys: readonly string[]): readonly string[] =>
  keys.filter((key) => !file.some(({ id }) => id === key));

const unknown = ({ node, reason }: NodeKeys & { readonly keys: null }): string => `${node} ${reason}`;
