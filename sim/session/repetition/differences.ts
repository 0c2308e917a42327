import { complete } from "../../../core/work.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import type { World } from "../../world/world.ts"

/** What is so about each node, service and standalone container of a world, as the ends of sentences. */
function factsOf(world: World): ReadonlyMap<string, ReadonlyArray<string>> {
  const facts = new Map<string, ReadonlyArray<string>>()
  for (const { name, engine } of world.hosts)
    for (const { Name, Settings, State } of engine.containers())
      if (Settings && !Settings.IsBuildStep)
        facts.set(`The container ${Name} on ${name}`, [State.Status === "running" ? "runs" : "does not run"])

  const store = world.bestStore()
  if (store === undefined) return facts
  for (const { Description, Spec, Status } of store.all("nodes")) {
    const state = [`is a ${Spec.Role}`, `has the availability ${Spec.Availability}`, `is ${Status.State}`]
    facts.set(`The node ${Description.Hostname}`, state)
  }
  for (const service of store.all("services")) {
    const { Name, Mode, TaskTemplate } = service.Spec
    const replicas = Mode?.Replicated?.Replicas
    // A digest or an ID is a hash of the image's files, which the link may not have.
    const image = TaskTemplate.ContainerSpec?.Image?.replace(/@.*|^(sha256:)?[0-9a-f]{12,}$/, "")
    const { state } = complete(conditionIn(store, service, world.now))
    facts.set(`The service ${Name}`, [
      replicas === undefined ? "is not replicated" : `has ${replicas} ${replicas === 1 ? "replica" : "replicas"}`,
      `has the image ${image || "of an ID"}`,
      outlooks[state] === "well" ? "works" : "does not work",
    ])
  }
  return facts
}

/** A sentence for each difference between the world of a run and that of its link. */
export function differencesBetween(original: World, shared: World): ReadonlyArray<string> {
  const [before, after] = [factsOf(original), factsOf(shared)]
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((subject) => {
    const [own, others] = [before.get(subject), after.get(subject)]
    if (own === undefined || others === undefined)
      return `${subject} exists only in the ${own ? "original run" : "link"}.`
    return own.flatMap((fact, at) =>
      fact === others[at] ? [] : `${subject} ${fact} in the original run, but ${others[at]} in the link.`,
    )
  })
}
