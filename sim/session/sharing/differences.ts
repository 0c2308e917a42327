import { seconds } from "../../../core/instant.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { useOf } from "../../../core/model/mounts.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { complete } from "../../../core/work.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import type { World } from "../../world/world.ts"
import type { Difference, Lack } from "../run.ts"
import type { Texts } from "./texts.ts"

/** How long both runs go on before they are compared. A service that was just deployed has not failed yet. */
const settling_ms = seconds(30)

/** How a service or a standalone container has ended. */
interface Ending {
  readonly works: boolean
  readonly spec: ContainerSpec
}

/** Lets a world settle, and returns the endings by name. */
function endingsOf(world: World): ReadonlyMap<string, Ending> {
  world.queue.runUntil(world.now + settling_ms)
  const endings = new Map<string, Ending>()
  for (const { Name, Settings, State, Request } of world.hosts.flatMap(({ engine }) => engine.containers())) {
    const works = State.Status === "running" || (State.Status !== "restarting" && State.ExitCode === 0)
    if (Settings && !Settings.IsBuildStep) endings.set(Name, { works, spec: Request.spec.ContainerSpec ?? {} })
  }
  const store = world.bestStore()
  if (store === undefined) return endings
  for (const service of store.all("services")) {
    const { state } = complete(conditionIn(store, service, world.now))
    const { Name, TaskTemplate } = service.Spec
    endings.set(Name, { works: outlooks[state] === "well", spec: TaskTemplate.ContainerSpec ?? {} })
  }
  return endings
}

/** What a link has taken from a container. */
function lacksOf(original: ContainerSpec, shared: ContainerSpec | undefined, isBuilt: boolean): ReadonlyArray<Lack> {
  const settingsOf = ({ Env, Command, Args, Healthcheck }: ContainerSpec): string =>
    JSON.stringify([Env, Command, Args, Healthcheck])
  const lacks: Array<Lack> = []
  if (original.Configs?.length) lacks.push("configs")
  if (original.Secrets?.length) lacks.push("secrets")
  if (isBuilt || original.Mounts?.some((mount) => useOf(mount).hostPath !== undefined)) lacks.push("files")
  if (shared && settingsOf(original) !== settingsOf(shared)) lacks.push("words")
  return lacks
}

/** The services and containers that work in only one of a run and its shared copy. Time passes in both worlds. */
export function differencesBetween(original: World, shared: World, texts: Texts): ReadonlyArray<Difference> {
  const others = endingsOf(shared)
  return [...endingsOf(original)].flatMap(([ownName, { works, spec }]) => {
    const name = texts.clean(ownName)
    const other = others.get(name)
    if ((other?.works ?? false) === works) return []
    const { Image = "" } = spec
    const isBuilt = isShipped(Image) || original.hosts.some(({ engine }) => Boolean(engine.image(Image)?.Parent))
    return [{ name, works: !works, lacks: lacksOf(spec, other?.spec, isBuilt) }]
  })
}
