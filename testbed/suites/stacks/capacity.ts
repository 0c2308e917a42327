// Decides by trying every placement whether a host could hold a replica, and asks none of the scheduler's rules.

/** What a container takes of its host. */
export interface Demand {
  readonly memoryBytes: number
  readonly hostPorts: ReadonlyArray<number>
}

export interface PlacedTask extends Demand {
  /** Whether the container may go to another host: it is a replica without data. */
  readonly mayMove: boolean
}

/** An active host with its containers. */
export interface HostLoad {
  readonly memoryBytes: number
  readonly tasks: ReadonlyArray<PlacedTask>
}

function holdsAll({ memoryBytes }: HostLoad, demands: ReadonlyArray<Demand>): boolean {
  const ports = demands.flatMap(({ hostPorts }) => hostPorts)
  return demands.reduce((sum, one) => sum + one.memoryBytes, 0) <= memoryBytes && new Set(ports).size === ports.length
}

/** The fewest containers that have to go from `home` to the other hosts so that it holds `wanted`, or Infinity. */
export function fewestMoves(home: HostLoad, others: ReadonlyArray<HostLoad>, wanted: Demand): number {
  const movable = home.tasks.filter(({ mayMove }) => mayMove)
  const hosts = [{ ...home, tasks: home.tasks.filter(({ mayMove }) => !mayMove) }, ...others]

  let fewest = Number.POSITIVE_INFINITY
  for (let placement = 0; placement < hosts.length ** movable.length; placement++) {
    const hostOf = (task: number): number => Math.floor(placement / hosts.length ** task) % hosts.length
    const added = hosts.map((_, host) => movable.filter((_, task) => hostOf(task) === host))
    const isValid = hosts.every((host, at) =>
      holdsAll(host, [...host.tasks, ...(added[at] ?? []), ...(at === 0 ? [wanted] : [])]),
    )
    if (isValid) fewest = Math.min(fewest, movable.length - (added[0]?.length ?? 0))
  }
  return fewest
}
