import { localVolumes } from "../scheduler/data/holdings.ts"
import { selectorOf, targetOf } from "./action.ts"
import type { Rehearsal } from "./rehearsal.ts"
import { isBadRelease, type Scenario } from "./scenario.ts"
import { releaseImage } from "./stack/stand-ins.ts"
import { boundData } from "./stack/storage.ts"

/** The spec of one service, and where its tasks and data are. */
interface Place {
  /** The service's spec, as JSON. */
  readonly spec: string
  /** How many of its tasks run on each node. */
  readonly tasks: ReadonlyMap<string, number>
  /**
   * The IDs of the service's tasks on each node. Filled only under `max_attempts`, where a replacement has fewer
   * restarts left.
   */
  readonly counted?: ReadonlyMap<string, string>
  /** The nodes that have the service's local volumes, joined by commas. Undefined if it keeps no data on its node. */
  readonly data: string | undefined
}

/** The state of a cluster that one scenario may change for the next. */
export interface Footprint {
  readonly leader: string | undefined
  readonly places: ReadonlyMap<string, Place>
}

export function footprintOf(rehearsal: Rehearsal): Footprint {
  const { cluster } = rehearsal
  const volumes = cluster.world.hosts.map(({ name, engine }) => ({
    name,
    volumes: new Set(engine.durable().volumes.map(({ Name }) => Name)),
  }))
  const places = new Map(
    rehearsal.services().map(({ Spec }) => {
      const tasks = new Map<string, number>()
      const counted = new Map<string, string>()
      for (const task of cluster.running(Spec.Name)) {
        const host = cluster.hostOf(task) ?? ""
        tasks.set(host, (tasks.get(host) ?? 0) + 1)
        if (Spec.TaskTemplate.RestartPolicy?.MaxAttempts) counted.set(host, `${counted.get(host) ?? ""} ${task.ID}`)
      }
      const { ContainerSpec = {} } = Spec.TaskTemplate
      const own = localVolumes(Spec.TaskTemplate)
      const nodes = volumes.flatMap((one) => (own.some((volume) => one.volumes.has(volume)) ? [one.name] : []))
      const data = own.length > 0 || boundData(ContainerSpec) !== undefined ? nodes.join() : undefined
      // A good release behaves like the image that it replaced, so both get the same name here.
      const Image = releaseImage(ContainerSpec.Image ?? "", "good")
      const TaskTemplate = { ...Spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Image } }
      return [rehearsal.shortName(Spec.Name), { spec: JSON.stringify({ ...Spec, TaskTemplate }), tasks, counted, data }]
    }),
  )
  return { leader: cluster.leader(), places }
}

/**
 * The services that earlier scenarios have moved to the nodes that this scenario affects. On a new cluster they would
 * not be there.
 */
export function servicesMovedInto({ node, steps }: Scenario, first: Footprint, now: Footprint): ReadonlyArray<string> {
  const nodes = node === undefined ? [] : steps.flatMap((step) => targetOf(step).names)
  const isThere = ({ places }: Footprint, name: string): boolean =>
    nodes.some((one) => places.get(name)?.tasks.has(one))
  return [...first.places.keys()].filter((name) => !isThere(first, name) && isThere(now, name))
}

/**
 * Whether everything that a scenario concerns is the same in `first` and `now`, so that it runs as on a new cluster. A
 * lost node must have the same tasks, but where else their services run does not matter. For a bad release, it does not
 * matter where its service runs. `isAloof` returns whether no other service depends on a given service.
 */
export function isUntouched(
  scenario: Scenario,
  first: Footprint,
  now: Footprint,
  isAloof: (service: string) => boolean = () => false,
): boolean {
  const movedIn = servicesMovedInto(scenario, first, now).filter(isAloof)
  const isSame = (name: string, isAt: (place: Place) => string): boolean => {
    const [before, after] = [first.places.get(name), now.places.get(name)]
    return before !== undefined && after !== undefined && isAt(before) === isAt(after)
  }
  const whole = ({ spec, tasks, counted, data }: Place): string =>
    JSON.stringify([spec, [...tasks].sort(), [...(counted ?? [])].sort(), data])
  const names = [...first.places.keys()].filter((name) => !movedIn.includes(name))
  const isAllSame = (): boolean => first.leader === now.leader && names.every((name) => isSame(name, whole))
  // Used-up restarts do not matter for an update, because it resets their count.
  const needsPlace = ({ data, counted }: Place): boolean =>
    (data !== undefined && !isBadRelease(scenario)) || (Boolean(counted?.size) && scenario.release === undefined)
  return scenario.steps.every((step) => {
    const { reach, names: targets } = targetOf(step)
    const [node = ""] = targets
    if (reach === "nothing") return true
    if (reach === "services")
      return targets.every((name) => isSame(name, (place) => (needsPlace(place) ? whole(place) : place.spec)))
    // A network cut affects both sides, and a selector such as `leader` or `node of vote.1` depends on the whole
    // cluster.
    if (reach === "all" || "isolate" in step || selectorOf(node).by !== "name") return isAllSame()
    const onNode = ({ spec, tasks, counted, data }: Place): string =>
      tasks.has(node) ? JSON.stringify([spec, tasks.get(node), counted?.get(node), data]) : ""
    return names.every((name) => isSame(name, onNode))
  })
}
