// A step's host may be "host of shop_db" or "host of shop_web.2": wherever that service or replica runs at that moment.
import { nth } from "../../actions/cluster-row.ts"
import { isRecord } from "../../actions/fields.ts"
import type { AnyRows } from "../../actions/row.ts"
import { clusterRows } from "../../actions/table.ts"
import { type ContainerView, listContainers } from "../../cluster/containers.ts"
import type { World } from "../../world/world.ts"
import { CheckMisuse } from "./check.ts"
import { isNumbered } from "./operator-steps.ts"
import type { ClusterAction } from "./schedule.ts"

const prefix = "host of "

/** The reference to the host of a service, of a replica, or of the replica with a number such as "#2". */
export const hostOf = (name: string): string => prefix + name

/** The service, replica or number in such a reference. Undefined for another host. */
export const referenceIn = (host: string): string | undefined =>
  host.startsWith(prefix) ? host.slice(prefix.length) : undefined

/** The fields of a step that may name any host, with their values. The step need not have been checked. */
export function hostFieldsOf(step: unknown): ReadonlyArray<readonly [field: string, host: string]> {
  if (!isRecord(step)) return []
  const fields = (clusterRows as AnyRows)[String(step.do)]?.fields ?? {}
  return Object.entries(fields).flatMap(([field, { names }]) => {
    const host = step[field]
    return names === "host" && typeof host === "string" ? [[field, host] as const] : []
  })
}

interface Replica extends Pick<ContainerView, "service" | "slot" | "host"> {
  readonly isRunning: boolean
}

/** Where each replica runs, or has last run. It reads the engines, because a step may come while no manager is up. */
export class ServiceHosts {
  readonly #world: World
  /** The replicas by their names, such as "shop_web.2". That of a global service has its host in place of a slot. */
  readonly #replicas = new Map<string, Replica>()

  constructor(world: World) {
    this.#world = world
  }

  /** The action with the names of hosts in place of its references. Throws if one has no target. */
  resolve(action: ClusterAction): ClusterAction {
    const resolved = hostFieldsOf(action).flatMap(([field, host]) => {
      const name = referenceIn(host)
      return name === undefined ? [] : [[field, this.#find(name, action.do)]]
    })
    return resolved.length === 0 ? action : { ...action, ...Object.fromEntries(resolved) }
  }

  /** The references that mean this host now. Those of services with few replicas come first. */
  referencesTo(host: string): ReadonlyArray<string> {
    const all = this.#look()
    const sizes = new Map<string, number>()
    for (const [, { service }] of all) sizes.set(service, (sizes.get(service) ?? 0) + 1)

    return all
      .filter(([, replica]) => replica.host === host && replica.slot !== undefined)
      .sort(([, a], [, b]) => (sizes.get(a.service) ?? 0) - (sizes.get(b.service) ?? 0))
      .map(([name, { service }]) => hostOf(sizes.get(service) === 1 ? service : name))
  }

  #find(name: string, step: string): string {
    const all = this.#look()
    if (isNumbered(name)) {
      const n = Number(name.slice(1))
      // The search draws numbers without knowing the stack, which may have no task.
      return nth(all, n)?.[1].host ?? nth(this.#world.hosts, n)?.name ?? name
    }

    const matches = all.flatMap(([own, replica]) => (own === name || replica.service === name ? [replica] : []))
    const found = matches.find(({ isRunning }) => isRunning) ?? matches[0]
    if (found) return found.host
    const services = [...new Set(all.map(([, { service }]) => service))]
    const others = services.length > 0 ? `. Tasks have run for ${services.join(", ")}` : ""
    throw new CheckMisuse(
      `the step ${step} aims at the host of ${name}, but no such service or replica has run${others}`,
    )
  }

  /** Notes what runs now, and returns all known replicas in the order of their names. */
  #look(): Array<readonly [name: string, Replica]> {
    const world = this.#world
    for (const [name, replica] of this.#replicas) this.#replicas.set(name, { ...replica, isRunning: false })

    // Of two copies of a replica, the newer one counts.
    const startOf = ({ host, id }: ContainerView): number =>
      Date.parse(world.host(host)?.engine.container(id)?.State.StartedAt ?? "")
    for (const { service, slot, host } of listContainers(world).toSorted((a, b) => startOf(a) - startOf(b)))
      this.#replicas.set(`${service}.${slot ?? host}`, { service, slot, host, isRunning: true })
    return [...this.#replicas].sort(([a], [b]) => (a < b ? -1 : 1))
  }

  /** Notes where the replicas run, for a later step that aims at one which is down by then. */
  remember(): void {
    this.#look()
  }
}
