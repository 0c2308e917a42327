import { type Instant, seconds } from "../../core/instant.ts"

export const cloneError =
  "Another host is running with this node's ID, so the managers refuse this one. If this host is a clone, run " +
  "'docker swarm leave --force' here and join again. If it replaces the other, stop that one and restart this daemon."

/**
 * How long refusals must last before the host gives up. One refusal proves nothing: the clone may have reached that
 * manager first, and this host the leader.
 */
const giveUp_ms = seconds(10)

/**
 * Decides when a refused host stops trying. If it kept trying, it would take the node over at the other host's next
 * reboot.
 */
export class CloneRefusals {
  hasGivenUp = false
  #firstAt: Instant | undefined

  note(now: Instant): void {
    this.#firstAt ??= now
    this.hasGivenUp = now - this.#firstAt >= giveUp_ms
  }
}
