/** Three members in this process, on real sockets and folders, and vaults on them. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "../../../../shared/ids.ts";
import { silentLog } from "../../../../shared/log.ts";
import { systemSockets } from "../../../../shared/net/sockets.ts";
import { systemRandom } from "../../../../shared/random.ts";
import { KeyRing } from "../../../../shared/signature/key-ring.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { Networks } from "../../../../shared/tls/networks.ts";
import type { MembersPlace } from "../../../../shared/vault/members-place.ts";
import { formatMembersPlace } from "../../../../shared/vault/members-place.ts";
import { formVault } from "../../../../shared/vault/members/form-vault.ts";
import type { MemberLink } from "../../../../shared/vault/members/member-link.ts";
import { startMember } from "../../../../shared/vault/members/member-process.ts";
import type { MembersVault } from "../../../../shared/vault/members/members-vault.ts";
import { connectMembers, openMembersVault } from "../../../../shared/vault/members/open-members.ts";
import { freePorts } from "../../../cluster/free-ports.ts";

const SECRET = Buffer.alloc(32, 5);
const OPTIONS = { clock: systemClock, random: systemRandom };

export class LocalMembers {
  readonly folder = mkdtempSync(join(tmpdir(), "hotspare-members-"));
  place: MembersPlace;
  /** What the members have logged. */
  readonly warnings: string[] = [];
  /** Called in the place of the end of a member's process. */
  onEnd = (_: NodeId, error: unknown): void => {
    throw error;
  };
  readonly #stops = new Map<NodeId, () => Promise<void>>();
  readonly #vaults: (MembersVault | MemberLink)[] = [];

  private constructor(ports: readonly number[], tls: MembersPlace["tls"]) {
    const file = join(this.folder, "cluster.key");
    writeFileSync(file, SECRET.toString("hex"), { mode: 0o600 });
    this.place = {
      cluster: "test",
      members: ports.map((port, index) => ({ id: `m-${index + 1}` as NodeId, address: { host: "127.0.0.1", port } })),
      secret: { file },
      tls,
    };
  }

  /** Three new disks that are a vault. */
  static async start(tls: MembersPlace["tls"] = null): Promise<LocalMembers> {
    const members = await LocalMembers.startNew(tls);
    await formVault(members.connect());
    return members;
  }

  static async startNew(tls: MembersPlace["tls"] = null): Promise<LocalMembers> {
    const members = new LocalMembers(await freePorts(3), tls);
    for (const { id } of members.place.members) await members.begin(id);
    return members;
  }

  readonly #note = (_: unknown, text?: string): void => void this.warnings.push(`${text}`);

  get ids(): readonly NodeId[] {
    return this.place.members.map(({ id }) => id);
  }

  async begin(id: NodeId): Promise<void> {
    const address = this.place.members.find((member) => member.id === id)!.address;
    const files = { public: null, admin: null, control: this.place.tls, data: null };
    const network = { tls: files, under: systemSockets, clock: systemClock, log: silentLog };
    const { sockets } = await Networks.open(["control"], network);
    const { stop } = await startMember({
      ...OPTIONS,
      id,
      place: this.place,
      folder: join(this.folder, id),
      listen: address,
      sockets: sockets.control,
      keys: new KeyRing([SECRET], systemClock),
      log: { ...silentLog, warn: (_, text) => void this.warnings.push(text), error: this.#note },
      die: (error) => this.onEnd(id, error),
    });
    this.#stops.set(id, stop);
  }

  async stop(id: NodeId): Promise<void> {
    await this.#stops.get(id)?.();
    this.#stops.delete(id);
  }

  /** The machine gets a new, empty disk. */
  async loseDisk(id: NodeId): Promise<void> {
    await this.stop(id);
    rmSync(join(this.folder, id), { recursive: true });
    await this.begin(id);
  }

  /** Another machine takes the place of a member, and all are started again with the new configuration. */
  async exchange(old: NodeId, id: NodeId): Promise<void> {
    for (const each of this.ids) await this.stop(each);
    const members = this.place.members.map((member) => (member.id === old ? { ...member, id } : member));
    this.place = { ...this.place, members };
    for (const each of this.ids) await this.begin(each);
  }

  open(): MembersVault {
    const vault = openMembersVault(formatMembersPlace(this.place), OPTIONS);
    this.#vaults.push(vault);
    return vault;
  }

  connect(place = this.place): readonly MemberLink[] {
    const links = connectMembers(place, OPTIONS);
    this.#vaults.push(...links);
    return links;
  }

  async close(): Promise<void> {
    for (const each of this.#vaults) each.close();
    for (const id of this.ids) await this.stop(id);
    rmSync(this.folder, { recursive: true, force: true });
  }
}
