import type { MemberId } from "../../../raft/index.ts"
import type { Host } from "../../world/host.ts"

/** The log that a forced new cluster or a restored backup begins. Managers of the old log may still run beside it. */
export class LogHistory {
  /** The index of the last entry that the founding manager starts with. */
  readonly baseIndex: number
  readonly #members = new Map<Host, MemberId>()

  constructor(founder: Host, id: MemberId, baseIndex: number) {
    this.baseIndex = baseIndex
    this.#members.set(founder, id)
  }

  includes(host: Host): boolean {
    return host.manager !== undefined && this.#members.get(host) === host.manager.raftId
  }

  /**
   * Returns whether a starting member belongs to this log: it did before, or it is new and has its ID from this log,
   * and is then added.
   */
  admit(host: Host, id: MemberId, lastIndex: number): boolean {
    const stores = [...this.#members.keys()].flatMap((member) => (this.includes(member) && member.manager?.store) || [])
    const isListed = stores.length === 0 || stores.some((store) => store.get("nodes", host.nodeId)?.RaftID === id)
    if (lastIndex === 0 && isListed) this.#members.set(host, id)
    return this.#members.get(host) === id
  }
}
