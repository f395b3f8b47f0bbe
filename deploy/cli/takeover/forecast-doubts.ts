/** Names what a forecast does not model, and what may therefore make it wrong. Pure. */

interface Node {
  readonly id: string;
  /** Changed keys of the configuration that it does not use yet. */
  readonly pendingRestart?: readonly string[];
}

interface DoubtedCluster {
  readonly hosts: readonly Node[];
  readonly proxies: readonly (Node & { readonly differs?: string | null })[];
}

/** The forecast goes by the configuration file, and by what this machine reaches. */
export function forecastDoubts({ hosts, proxies }: DoubtedCluster, killed: ReadonlySet<string>): readonly string[] {
  const isLeft = ({ id }: Node): boolean => !killed.has(id);
  const stale = [...hosts, ...proxies].filter((node) => isLeft(node) && (node.pendingRestart ?? []).length > 0);
  const keys = [...new Set(stale.flatMap(({ pendingRestart }) => pendingRestart ?? []))];
  const restarts = `the forecast assumes the new ${keys.join(", ")}, which ${stale.map(({ id }) => id).join(", ")} will use only after a restart`;
  return [
    ...(stale.length === 0 ? [] : [restarts]),
    ...proxies
      .filter(isLeft)
      .flatMap(({ id, differs = null }) =>
        differs === null ? [] : [`requests at ${id} may fail all the same, because ${differs}`],
      ),
  ];
}
