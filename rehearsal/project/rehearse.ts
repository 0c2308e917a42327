import type { Caller } from "../../client/caller.ts"
import { bringUp } from "../../client/compose/bring-up.ts"
import type { OpenProject } from "../../client/compose/open.ts"
import { projectContainers, serviceOf } from "../../client/compose/state.ts"
import { messageOf } from "../../client/errors.ts"
import { labels } from "../../compose/engine/labels.ts"
import { selectedServices } from "../../compose/engine/project.ts"
import type { Project } from "../../compose/index.ts"
import type { Service } from "../../compose/spec/types.ts"
import { SimulatedHost } from "./simulated-host.ts"

/** What happened to a service, milliseconds after a rehearsal's beginning. */
export interface Moment {
  readonly at: number
  readonly service: string
  readonly what: string
  /** What it waited for. */
  readonly after?: string
}

export interface Finding {
  readonly level: "problem" | "note"
  readonly title: string
  readonly advice: string
}

export interface ProjectReport {
  /** How the project comes up. */
  readonly start: ReadonlyArray<Moment>
  /** Why it does not come up. */
  readonly failure: string | undefined
  readonly findings: ReadonlyArray<Finding>
  readonly scenarios: number
}

/** What a rehearsal takes from its caller. The engine and the clock are simulated, and nothing is printed. */
type Origin = Pick<Caller, "env" | "cwd" | "onInterrupt">

/** How long is watched what becomes of the others when something ends. */
const watch_ms = 60_000

/** Plays a project on one simulated host: how it starts, what happens when a service dies, and when the host restarts. */
export async function rehearseProject(caller: Origin, opened: OpenProject, seed: string): Promise<ProjectReport> {
  const play = () => started(caller, opened, seed)
  const first = await play()
  const start = momentsOf(first, opened.project)
  if (first.failure !== undefined) return { start, failure: first.failure, findings: [], scenarios: 1 }
  const services = selectedServices(opened.project, { services: [], noDependencies: false })
  const serving = services.filter((key) => !hasEnded(start, key))
  const findings: Array<Finding> = []
  for (const key of serving) findings.push(...(await withoutOne(await play(), opened.project, key)))
  findings.push(...(await afterRestart(await play(), opened.project, serving)))
  return { start, failure: undefined, findings, scenarios: serving.length + 2 }
}

interface Played {
  readonly host: SimulatedHost
  readonly caller: Caller
  readonly begun: number
  readonly failure?: string
}

/** `up --detach` on a new host. Images that have to be built are there. */
async function started(caller: Origin, opened: OpenProject, seed: string): Promise<Played> {
  const host = await SimulatedHost.start(seed)
  const inside: Caller = {
    engine: host.engine,
    host: "",
    env: caller.env,
    cwd: caller.cwd,
    out: () => {},
    err: () => {},
    // A new host has nothing that could be lost, so nothing is asked.
    confirm: () => Promise.resolve(false),
    onInterrupt: (act) => caller.onInterrupt(act),
    now: () => host.now,
    sleep: (ms) => host.sleep(ms),
  }
  const quiet = { ...opened, progress: { ...opened.progress, isDry: false, tell: () => {} } }
  const project = { ...opened.project, services: withImages(opened.project) }
  const begun = host.now
  try {
    await host.during(bringUp(inside, { ...quiet, project }, { "no-build": true, "quiet-pull": true }, {}))
    await host.during(host.sleep(watch_ms))
    return { host, caller: inside, begun }
  } catch (error) {
    return { host, caller: inside, begun, failure: messageOf(error) }
  }
}

/** What is built has the name of its service: the engine guesses what it does, as it does for every image. A name without a slash would be refused as no official image. */
const withImages = (project: Project): ReadonlyMap<string, Service> =>
  new Map(
    [...project.services].map(([key, { build: _build, ...service }]) => [
      key,
      { ...service, image: service.image ?? `${project.name}/${key}` },
    ]),
  )

const said: Readonly<Record<string, string>> = {
  start: "starts",
  die: "ends",
  "health_status: healthy": "is healthy",
  "health_status: unhealthy": "is unhealthy",
}

function momentsOf({ host, begun }: Played, project: Project): ReadonlyArray<Moment> {
  const seen = new Set<string>()
  return host.events.flatMap(({ Action, Actor, at: when }): ReadonlyArray<Moment> => {
    const service = Actor.Attributes[labels.service] ?? ""
    const code = Actor.Attributes.exitCode
    const what = Action === "die" ? `ends with ${code ?? "0"}` : said[Action]
    if (what === undefined || seen.has(`${service} ${what}`)) return []
    seen.add(`${service} ${what}`)
    const waits = [...(project.services.get(service)?.depends_on ?? [])].map(([other, { condition }]) =>
      condition === "service_healthy"
        ? `${other} is healthy`
        : condition === "service_completed_successfully"
          ? `${other} has done its work`
          : `${other} has started`,
    )
    const after = Action === "start" && waits.length > 0 ? { after: waits.join(", ") } : {}
    return [{ at: when - begun, service, what, ...after }]
  })
}

const hasEnded = (moments: ReadonlyArray<Moment>, key: string): boolean =>
  moments.some(({ service, what }) => service === key && what.startsWith("ends"))

const running = async ({ host, caller }: Played, project: Project): Promise<ReadonlySet<string>> => {
  const containers = await host.during(projectContainers(caller, project.name))
  return new Set(containers.filter(({ State }) => State === "running").map(serviceOf))
}

/** A service's program fails: who starts it again, and what do those do that need it? */
async function withoutOne(played: Played, project: Project, key: string): Promise<ReadonlyArray<Finding>> {
  const { host, caller } = played
  const all = await host.during(projectContainers(caller, project.name, [key]))
  for (const { Id } of all) host.fail(Id)
  await host.during(host.sleep(watch_ms))
  const left = await running(played, project)
  const dependents = [...project.services].flatMap(([other, { depends_on }]) => (depends_on?.has(key) ? [other] : []))
  const goOn = dependents.filter((other) => left.has(other))
  if (left.has(key)) return []
  return [
    {
      level: "problem",
      title: `${key} stays down when it fails: nothing starts it again`,
      advice: `restart: unless-stopped${goOn.length === 0 ? "" : ` (${goOn.join(", ")} would go on without it)`}`,
    },
  ]
}

/** The host restarts: the engine heeds restart policies, and no order. */
async function afterRestart(
  played: Played,
  project: Project,
  serving: ReadonlyArray<string>,
): Promise<ReadonlyArray<Finding>> {
  const { host } = played
  await host.restart()
  const before = host.events.length
  await host.during(host.sleep(watch_ms))
  const left = await running(played, project)
  const down = serving.filter((key) => !left.has(key))
  const started = host.events.slice(before).filter(({ Action }) => Action === "start")
  const order = started.map(({ Actor }) => Actor.Attributes[labels.service] ?? "")
  const early = serving.filter((key) =>
    [...(project.services.get(key)?.depends_on ?? [])].some(
      ([other, { condition }]) => condition === "service_healthy" && left.has(key) && order.includes(other),
    ),
  )
  return [
    ...(down.length === 0
      ? []
      : [
          {
            level: "problem" as const,
            title: `${down.join(", ")} stay${down.length === 1 ? "s" : ""} down when the host restarts`,
            advice: "restart: unless-stopped",
          },
        ]),
    ...early.map((key) => ({
      level: "note" as const,
      title: `${key} starts before what it needs is healthy when the host restarts`,
      advice: "depends_on counts for `compose up` alone: the program itself has to wait, or to fail and be restarted",
    })),
  ]
}
