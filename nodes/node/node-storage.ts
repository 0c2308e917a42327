import type { PersistentState } from "../../raft/index.ts"
import type { Identity } from "./identity.ts"
import type { Platform } from "./platform.ts"

/**
 * Orders the saves, loads and wipes of a node's identity and of its Raft member's storage. A crash between any two
 * steps must leave an identity that fits the storage.
 */
export class NodeStorage {
  /** The key that a manager's identity is sealed with. */
  unlockKey: string | undefined
  /** The node's latest identity, which may not be durable yet. */
  identity: Identity | undefined
  readonly #platform: Pick<Platform, "identity" | "member">
  readonly #progressed: () => void
  /** Counts the calls of `abandon`. */
  #epoch = 0
  /** Counts the calls of `saveRenewed`. */
  #renewals = 0
  /** Whether the storage may still have the state of a member that the identity no longer names. */
  #hasFormerMember = false

  /** `progressed` is called when the disk has finished a load or a save. */
  constructor(platform: Pick<Platform, "identity" | "member">, progressed: () => void) {
    this.#platform = platform
    this.#progressed = progressed
  }

  /** Drops the callbacks of all steps in progress, which would start a node that has stopped. */
  abandon(): void {
    this.#epoch++
  }

  save(identity: Identity, durable: () => void = () => {}): void {
    this.identity = identity
    const key = identity.role === "manager" ? this.unlockKey : undefined
    const epoch = this.#epoch
    this.#platform.identity.save(identity, key, () => {
      this.#progressed()
      if (epoch === this.#epoch && this.identity?.nodeId === identity.nodeId) durable()
    })
  }

  /**
   * Stores the identity of a node that has just joined. The member's storage is wiped first, so that a new member never
   * gets a former one's files.
   */
  saveFirst(identity: Identity, durable: () => void): void {
    this.identity = identity
    this.#wipeMember(() => this.save(identity, durable))
  }

  /**
   * Stores a new certificate, perhaps of another member. That takes several steps, which are abandoned if a newer
   * certificate arrives.
   */
  saveRenewed(identity: Identity, durable: () => void): void {
    const renewal = ++this.#renewals
    const ifLatest = (next: () => void) => () => {
      if (renewal === this.#renewals) next()
    }
    this.#hasFormerMember ||= identity.raftId !== this.identity?.raftId
    if (!this.#hasFormerMember) {
      this.save(identity, ifLatest(durable))
      return
    }

    const wiped = ifLatest(() => {
      this.#hasFormerMember = false
      // The agent may have stored other managers or addresses meanwhile.
      if (identity.raftId !== undefined) this.save({ ...identity, ...this.identity }, ifLatest(durable))
      else durable()
    })
    this.removeMember(identity, wiped)
  }

  /**
   * Removes the member from the identity, and then wipes its storage. In the other order, the member would start empty
   * after a crash.
   */
  removeMember(identity: Identity, wiped: () => void): void {
    const { raftId: _, founding: __, recoveredAt: ___, ...rest } = identity
    this.save(rest, () => this.#wipeMember(wiped))
  }

  loadMember(loaded: (stored: PersistentState) => void): void {
    const epoch = this.#epoch
    this.#platform.member.load((stored) => {
      this.#progressed()
      if (epoch === this.#epoch) loaded(stored)
    })
  }

  wipe(): void {
    this.#platform.member.wipe()
    this.#platform.identity.wipe()
    this.identity = undefined
    this.unlockKey = undefined
    this.#hasFormerMember = false
  }

  /** Calls back once all loads and wipes of the member's storage have finished. */
  whenLoaded(done: () => void): void {
    const { member } = this.#platform
    if (member.whenIdle) member.whenIdle(done)
    else done()
  }

  /**
   * Calls back once the identity is written, and all loads and wipes of the member's storage have finished. `isDurable`
   * is false if the disk has refused the identity.
   */
  whenStored(done: (isDurable: boolean) => void): void {
    const { identity } = this.#platform
    const written = (isDurable: boolean): void => this.whenLoaded(() => done(isDurable))
    if (identity.whenIdle) identity.whenIdle(written)
    else written(true)
  }

  #wipeMember(wiped: () => void): void {
    const epoch = this.#epoch
    this.#platform.member.wipe()
    this.whenLoaded(() => {
      if (epoch === this.#epoch) wiped()
    })
  }
}
