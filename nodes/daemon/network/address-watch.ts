import { networkInterfaces } from "node:os"
import * as Effect from "effect/Effect"
import type { Identity, OwnAddresses } from "../../node/identity.ts"
import type { NodeRuntime } from "../../node/node-runtime.ts"
import type { Log } from "../logging/log.ts"
import { addressTowardsManagers } from "./data-path-address.ts"
import type { Interfaces } from "./host-address.ts"

const interval_ms = 5_000

/**
 * The addresses that a node should have now. Undefined if the host has lost the node's address and has no clear
 * replacement. An address that was never seen on an interface stays. `preferred` chooses among several. Only the same
 * interface counts: a node whose VPN is down must not move to its public address.
 */
export function currentAddresses(
  own: OwnAddresses,
  interfaces: Interfaces,
  preferred: string | undefined,
): OwnAddresses | undefined {
  const at = (device: string, addr: string): OwnAddresses => {
    const move = (hostPort: string): string =>
      hostPort.startsWith(`${own.addr}:`) ? hostPort.replace(own.addr, addr) : hostPort
    return { addr, advertiseAddr: move(own.advertiseAddr), listenAddr: move(own.listenAddr), seenOn: { device, addr } }
  }
  const addressesOn = (device: string): ReadonlyArray<string> =>
    (interfaces[device] ?? []).flatMap(({ address, family, internal }) =>
      family === "IPv4" && !internal ? [address] : [],
    )
  const known = own.seenOn?.addr === own.addr ? own.seenOn.device : undefined
  const device = Object.keys(interfaces).find((name) => addressesOn(name).includes(own.addr))
  if (device !== undefined) return device === known ? own : at(device, own.addr)
  if (known === undefined) return own
  // A host gives itself a link-local address while DHCP fails.
  const usable = addressesOn(known).filter((address) => !address.startsWith("169.254."))
  const [next, ...others] = usable.filter((address) => preferred === undefined || address === preferred)
  return next === undefined || others.length > 0 ? undefined : at(known, next)
}

export interface AddressWatchOptions {
  readonly identity: () => Identity | undefined
  readonly changed: NodeRuntime["setAddresses"]
  readonly log: Log
}

/** Keeps the node's advertised address current, as after a new DHCP lease. */
export class AddressWatch {
  readonly #options: AddressWatchOptions
  #isLost = false

  constructor(options: AddressWatchOptions) {
    this.#options = options
  }

  get run(): Effect.Effect<never> {
    return Effect.forever(Effect.andThen(this.check, Effect.sleep(interval_ms)))
  }

  readonly check: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const { log, changed } = this.#options
    const identity = this.#options.identity()
    if (identity === undefined) return
    // Looking up a route takes a socket, and is needed only if something has changed.
    if (!this.#isLost && currentAddresses(identity, networkInterfaces(), undefined) === identity) return
    const preferred = yield* addressTowardsManagers(identity)
    if (identity !== this.#options.identity()) return
    // Without a route to the other managers, the host is probably still being configured.
    const isAlone = identity.managers.every(({ nodeId }) => nodeId === identity.nodeId)
    const next = currentAddresses(identity, networkInterfaces(), preferred ?? (isAlone ? undefined : identity.addr))
    if (next === undefined && !this.#isLost) {
      const remedy = `restore it, or give ${identity.seenOn?.device} one address from which the other nodes can be reached`
      log.warn("this host no longer has the node's address", { address: identity.addr, remedy })
    }
    this.#isLost = next === undefined
    if (next === undefined || next === identity) return
    if (next.addr !== identity.addr) {
      const remedy = identity.role === "manager" ? managerRemedy(isAlone, identity.addr, next) : undefined
      log.warn("the node's address has changed", { from: identity.addr, to: next.addr, remedy })
    }
    changed(next)
  })
}

/**
 * The advice for a manager whose address has changed. Other nodes learn the new address only from a manager that they
 * can still reach.
 */
const managerRemedy = (isAlone: boolean, before: string, { advertiseAddr }: OwnAddresses): string =>
  isAlone
    ? `workers cannot find their only manager: restore ${before}, or let them leave and join at ${advertiseAddr}`
    : "none, if most managers kept their addresses. Otherwise restore those, or run 'docker swarm init --force-new-cluster' on one manager and join the other nodes again"
