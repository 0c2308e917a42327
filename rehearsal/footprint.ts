import { localVolumes } from "../scheduler/data/holdings.ts"
import { selectorOf, targetOf } from "./action.ts"
import type { Rehearsal } from "./rehearsal.ts"
import { isBadRelease, type Scenario } from "./scenario.ts"
import { releaseImage } from "./stack/stand-ins.ts"
import { boundData } from "./stack/storage.ts"

/** Where a service of the stack is. */
interface Place {
  /** The desired state. */
  readonly spec: string
  /** How many of its tasks run on each node. */
  readonly tasks: ReadonlyMap<string, number>
  /** The IDs of its tasks on each node, if restarts are counted, because a later task has fewer left. */
  readonly counted?: ReadonlyMap<string, string>
  /** The nodes that have its data. Undefined if it leaves none. */
  readonly data: string | undefined
}

/** All that one scenario on a cluster may change for the next one. */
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
      // A good release counts as the same as the image that it follows.
      const Image = releaseImage(ContainerSpec.Image ?? "", "good")
      const TaskTemplate = { ...Spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Image } }
      return [rehearsal.shortName(Spec.Name), { spec: JSON.stringify({ ...Spec, TaskTemplate }), tasks, counted, data }]
    }),
  )
  return { leader: cluster.leader(), places }
}

/**
 * The services that earlier scenarios have moved to the nodes of this one. On a new cluster they would not be there.
 */
export function guestsOf({ node, steps }: Scenario, first: Footprint, now: Footprint): ReadonlyArray<string> {
  const nodes = node === undefined ? [] : steps.flatMap((step) => targetOf(step).names)
  const isThere = ({ places }: Footprint, name: string): boolean =>
    nodes.some((one) => places.get(name)?.tasks.has(one))
  return [...first.places.keys()].filter((name) => !isThere(first, name) && isThere(now, name))
}

/**
 * Whether everything that a scenario concerns is as it was at first, so that it goes as on a new cluster. A lost node
 * must have the same tasks, and where else they run does not matter. For a bad release, it does not matter where its
 * service runs. `isAloof` returns whether no other service depends on what happens to this one.
 */
export function isUntouched(
  scenario: Scenario,
  first: Footprint,
  now: Footprint,
  isAloof: (service: string) => boolean = () => false,
): boolean {
  const guests = guestsOf(scenario, first, now).filter(isAloof)
  const isSame = (name: string, isAt: (place: Place) => string): boolean => {
    const [before, after] = [first.places.get(name), now.places.get(name)]
    return before !== undefined && after !== undefined && isAt(before) === isAt(after)
  }
  const whole = ({ spec, tasks, counted, data }: Place): string =>
    JSON.stringify([spec, [...tasks].sort(), [...(counted ?? [])].sort(), data])
  const names = [...first.places.keys()].filter((name) => !guests.includes(name))
  const isAllSame = (): boolean => first.leader === now.leader && names.every((name) => isSame(name, whole))
  // An update resets the count of restarts.
  const needsPlace = ({ data, counted }: Place): boolean =>
    (data !== undefined && !isBadRelease(scenario)) || (Boolean(counted?.size) && scenario.release === undefined)
  return scenario.steps.every((step) => {
    const { reach, names: targets } = targetOf(step)
    const [node = ""] = targets
    if (reach === "nothing") return true
    if (reach === "services")
      return targets.every((name) => isSame(name, (place) => (needsPlace(place) ? whole(place) : place.spec)))
    // A cut concerns both of its sides, and which node `leader` or `node of vote.1` is depends on everything.
    if (reach === "all" || "isolate" in step || selectorOf(node).by !== "name") return isAllSame()
    const onNode = ({ spec, tasks, counted, data }: Place): string =>
      tasks.has(node) ? JSON.stringify([spec, tasks.get(node), counted?.get(node), data]) : ""
    return names.every((name) => isSame(name, onNode))
  })
}
