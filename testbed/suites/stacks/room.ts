// Decides by trying every placement whether a host could hold a replica, and asks none of the scheduler's rules.

/** What a container takes of its host. */
export interface Demand {
  readonly memoryBytes: number
  readonly hostPorts: ReadonlyArray<number>
}

export interface Tenant extends Demand {
  /** Whether the container may go to another host: it is a replica without data. */
  readonly mayMove: boolean
}

/** An active host with its containers. */
export interface Lodging {
  readonly memoryBytes: number
  readonly tenants: ReadonlyArray<Tenant>
}

function holdsAll({ memoryBytes }: Lodging, demands: ReadonlyArray<Demand>): boolean {
  const ports = demands.flatMap(({ hostPorts }) => hostPorts)
  return demands.reduce((sum, one) => sum + one.memoryBytes, 0) <= memoryBytes && new Set(ports).size === ports.length
}

/** The fewest containers that have to go from `home` to the other hosts so that it holds `wanted`, or Infinity. */
export function fewestMoves(home: Lodging, others: ReadonlyArray<Lodging>, wanted: Demand): number {
  const movable = home.tenants.filter(({ mayMove }) => mayMove)
  const hosts = [{ ...home, tenants: home.tenants.filter(({ mayMove }) => !mayMove) }, ...others]

  let fewest = Number.POSITIVE_INFINITY
  for (let placement = 0; placement < hosts.length ** movable.length; placement++) {
    const hostOf = (tenant: number): number => Math.floor(placement / hosts.length ** tenant) % hosts.length
    const added = hosts.map((_, host) => movable.filter((_, tenant) => hostOf(tenant) === host))
    const isValid = hosts.every((host, at) =>
      holdsAll(host, [...host.tenants, ...(added[at] ?? []), ...(at === 0 ? [wanted] : [])]),
    )
    if (isValid) fewest = Math.min(fewest, movable.length - (added[0]?.length ?? 0))
  }
  return fewest
}
