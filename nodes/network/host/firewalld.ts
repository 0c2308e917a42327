import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { orReport } from "../../../core/or-report.ts"
import { type HostNetworkError, hostCommand } from "../driver/commands.ts"

/** The firewalld zone that the engine creates for its own bridges. */
export const dockerZone = "docker"

/**
 * A script that looks for firewalld's rules. It does not ask `firewall-cmd`, which is slow to start, and may reach the
 * firewalld of another network namespace.
 */
const findRules = `command -v firewall-cmd >/dev/null &&
  { nft list tables; iptables -w -S FORWARD; } 2>/dev/null | grep -E 'inet firewalld$|FORWARD_(IN_)?ZONES' || true`

export const hasFirewalld: Effect.Effect<boolean, HostNetworkError> = Effect.map(
  hostCommand("sh", ["-c", findRules]),
  (found) => found !== "",
)

/** The zone of an interface. Undefined if it is in none. */
export const zoneOf = (device: string, ...flags: ReadonlyArray<string>) =>
  hostCommand("firewall-cmd", [...flags, `--get-zone-of-interface=${device}`]).pipe(
    Effect.map((zone): string | undefined => zone.trim()),
    Effect.catch((error) => (error.message.includes("no zone") ? Effect.succeed(undefined) : Effect.fail(error))),
  )

const retry_ms = 10_000
/** How often the zone is checked anyway, in case a reload has gone unnoticed. */
const recheck_ms = 600_000

/**
 * Keeps a bridge in Docker's firewalld zone, unless it is in another. With br_netfilter, firewalld rejects what passes
 * a bridge that is in no zone. The change lasts only until the next reload, because the permanent configuration is the
 * administrator's.
 */
export class FirewalldZone {
  readonly #bridge: string
  readonly #warn: (message: string) => void
  readonly #lock = Semaphore.makeUnsafe(1)
  /** When the next check is due, by `performance.now()`. */
  #dueAt = 0
  #lastError: string | undefined

  constructor(bridge: string, warn: (message: string) => void) {
    this.#bridge = bridge
    this.#warn = warn
  }

  get isDue(): boolean {
    return performance.now() >= this.#dueAt
  }

  /** Called when firewalld has changed its rules. */
  changed(): void {
    this.#dueAt = 0
  }

  get keep(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (!this.isDue) return
      this.#dueAt = performance.now() + recheck_ms
      if ((yield* hasFirewalld) && (yield* zoneOf(this.#bridge)) === undefined)
        yield* hostCommand("firewall-cmd", [`--zone=${dockerZone}`, `--add-interface=${this.#bridge}`])
      this.#lastError = undefined
    }).pipe(
      Effect.catch(({ message }) => Effect.sync(() => this.#failed(message))),
      this.#lock.withPermit,
    )
  }

  get leave(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (!(yield* hasFirewalld) || (yield* zoneOf(this.#bridge)) !== dockerZone) return
      if ((yield* zoneOf(this.#bridge, "--permanent")) === undefined)
        yield* hostCommand("firewall-cmd", [`--zone=${dockerZone}`, `--remove-interface=${this.#bridge}`])
    }).pipe(orReport(`cannot take ${this.#bridge} out of its zone of firewalld`), this.#lock.withPermit)
  }

  #failed(message: string): void {
    // A missing zone needs no early retry, because the engine reloads firewalld when it creates the zone.
    if (!message.includes("INVALID_ZONE")) this.#dueAt = Math.min(this.#dueAt, performance.now() + retry_ms)
    if (message !== this.#lastError)
      this.#warn(
        `cannot put ${this.#bridge} into firewalld's zone ${dockerZone}, so published ports may hang: ${message}`,
      )
    this.#lastError = message
  }
}
