import { descope, type StackSpecs } from "../compose/index.ts"
import type { Instant } from "../core/instant.ts"
import { isToRun, type Service } from "../core/model/index.ts"
import { databaseFoldersOf } from "../scheduler/folders/rules.ts"
import { boundClaims } from "../scheduler/volumes/claims.ts"
import { satisfyConstraints } from "../sim/assumptions/constraints.ts"
import { surroundingsOf } from "./batch.ts"
import { footprintOf, isUntouched, servicesMovedInto } from "./footprint.ts"
import type { ScenarioOutcome } from "./outcome.ts"
import { goneFor, isWhole, measure, noQuorum, type ServiceOutcome, unharmed } from "./outcome.ts"
import { probeLinks } from "./probe-links.ts"
import { Rehearsal, type RehearsalOptions } from "./rehearsal.ts"
import { deployWhatIsAccepted } from "./run-deployment.ts"
import { isBadRelease, type Scenario } from "./scenario.ts"
import { isJob } from "./stack/profile.ts"
import { boundData, writableMounts } from "./stack/storage.ts"
import type { Hosts } from "./wiring.ts"

/** The input for running scenarios. It is plain data, so that it can be sent to another thread. */
export interface ScenarioRun extends RehearsalOptions {
  readonly scenarios: ReadonlyArray<Scenario>
  /** The host names to resolve once the stack has started. */
  readonly hosts?: Hosts
  /** The version that a deployment replaces. */
  readonly previous?: StackSpecs | undefined
}

/**
 * Runs scenarios, and returns the outcome that each would have on a new cluster on which the stack has settled. A
 * scenario reuses the cluster of earlier ones as long as that makes no difference.
 */
export function runScenarios({ scenarios, hosts, previous, ...options }: ScenarioRun): ReadonlyArray<ScenarioOutcome> {
  const outcomes = new Map<Scenario, ScenarioOutcome>()
  const left = new Set(scenarios.toSorted((a, b) => turnOf(a) - turnOf(b)))
  for (const scenario of scenarios.filter(({ kind }) => kind === "deployment")) {
    left.delete(scenario)
    if (previous) outcomes.set(scenario, runDeployment(options, previous, scenario))
  }
  while (left.size > 0) {
    let [next] = left
    const { name, nodes = options.nodes } = next?.cluster ?? {}
    const rehearsal = new Rehearsal({ ...options, nodes, stack: withShortStartPeriods(options) })
    if (options.record === undefined) rehearsal.cluster.journal.close()
    const deployed = rehearsal.now
    const isStart = next?.steps.length === 0
    if (isStart) rehearsal.mark()
    rehearsal.settle(isStart)
    const first = footprintOf(rehearsal)
    const isAloof = aloofIn({ ...options, nodes })
    const placed = servicesByNode(rehearsal)
    let movedIn: ReadonlyArray<string> = []
    while (next !== undefined) {
      left.delete(next)
      const { outcome, isRestored } = play(
        rehearsal,
        next,
        next.steps.length === 0 ? deployed : rehearsal.now,
        left.size > 0,
      )
      const services = outcome.services.map((own) => (movedIn.includes(own.service) ? unharmed(own) : own))
      outcomes.set(next, {
        ...outcome,
        services,
        placed,
        ...(next.kind === "start" && { leader: first.leader, ...(hosts && { links: probeLinks(rehearsal, hosts) }) }),
      })
      const now = isRestored ? footprintOf(rehearsal) : undefined
      next =
        now &&
        [...left].find((scenario) => scenario.cluster?.name === name && isUntouched(scenario, first, now, isAloof))
      movedIn = next && now ? servicesMovedInto(next, first, now) : []
    }
  }
  return scenarios.flatMap((scenario) => outcomes.get(scenario) ?? [])
}

function runDeployment(options: RehearsalOptions, previous: StackSpecs, scenario: Scenario): ScenarioOutcome {
  // Unless the cluster is a copy of a real swarm, its nodes get the labels that the old version's constraints need.
  const { nodes } = options.others ? options : satisfyConstraints(options.nodes, previous)
  // No ports are closed here, because they describe the new version, and its start scenario has checked them.
  const rehearsal = new Rehearsal({ ...options, nodes, running: previous, ports: undefined })
  const { cluster, monitor } = rehearsal
  rehearsal.settle(false)
  rehearsal.awaitOutcome()

  rehearsal.mark()
  const from = rehearsal.now
  const placed = servicesByNode(rehearsal)
  const versions = new Map(rehearsal.services().map(({ Spec }) => [Spec.Name, cluster.running(Spec.Name)]))
  const refusals = deployWhatIsAccepted(rehearsal, options.stack)
  monitor.look(true)
  rehearsal.awaitOutcome()
  rehearsal.settle()

  const releases = rehearsal.releases()
  const failed = releases.find((release) => release.Number === releases.at(-1)?.Undoes)
  const undone = failed?.Outcome?.Reason?.replaceAll(`${rehearsal.namespace}_`, "")
  const services = servicesAfter(rehearsal, rehearsal.services(), scenario, from, placed).map((own) => {
    const name = rehearsal.serviceName(own.service)
    const old = versions.get(name) ?? []
    const kept = cluster.running(name).filter(({ ID }) => old.some((task) => task.ID === ID))
    // Scaling down removes tasks too, but replaces none.
    return { ...own, isReplaced: kept.length < Math.min(old.length, own.desired) }
  })
  return withRecording(
    { scenario, lasted_ms: rehearsal.now - from, services, placed, refusals, ...(undone && { undone }) },
    rehearsal,
  )
}

/**
 * The sort key of a scenario: those that need most of the cluster unchanged run first, and those that damage it last.
 */
function turnOf(scenario: Scenario): number {
  const { steps, node, service, kind } = scenario
  if (steps.length === 0) return 0
  if (kind === "dependency lost" || kind === "crash" || isBadRelease(scenario)) return 4
  return node !== undefined ? 3 : service !== undefined ? 2 : 1
}

/**
 * Returns a test of whether a service is independent: it competes for no resources, and its simulated program neither
 * calls nor is called by others.
 */
function aloofIn({ stack, nodes, others }: RehearsalOptions): (service: string) => boolean {
  const { asks, hasSpareCapacity } = surroundingsOf(stack, nodes, {})
  const related = new Set([...asks].flatMap(([name, asked]) => (asked.length > 0 ? [name, ...asked] : [])))
  const hasHostPorts = stack.services.some(({ EndpointSpec }) =>
    EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host"),
  )
  return (service) => hasSpareCapacity && !hasHostPorts && others === undefined && !related.has(service)
}

/**
 * Shortens the start periods of health checks to what the slowest server needs, but at least 30 s. A longer one only
 * delays the failure of a release that hangs, and is slow to simulate.
 */
function withShortStartPeriods({ stack, images = [] }: RehearsalOptions): StackSpecs {
  const period_max = 1e6 * Math.max(30_000, ...images.map(({ startup_ms = 0 }) => startup_ms))
  const services = stack.services.map((spec) => {
    const { Healthcheck, ...container } = spec.TaskTemplate.ContainerSpec ?? {}
    if ((Healthcheck?.StartPeriod ?? 0) <= period_max) return spec
    const ContainerSpec = { ...container, Healthcheck: { ...Healthcheck, StartPeriod: period_max } }
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
  })
  return { ...stack, services }
}

/**
 * Runs a scenario, and undoes it if it left damage that its `undo` steps may repair, or if it left none and others
 * follow.
 */
function play(
  rehearsal: Rehearsal,
  scenario: Scenario,
  from: Instant,
  isFollowed: boolean,
): { readonly outcome: ScenarioOutcome; readonly isRestored: boolean } {
  const { cluster, monitor } = rehearsal
  const own = rehearsal.services()
  const placed = servicesByNode(rehearsal)
  if (scenario.steps.length > 0) {
    rehearsal.mark()
    for (const step of scenario.steps) rehearsal.do(step)
    rehearsal.settle()
  }
  const to = rehearsal.now
  const services = servicesAfter(
    rehearsal,
    cluster.leader() === undefined ? own : rehearsal.services(),
    scenario,
    from,
    placed,
  )
  const outcome = { scenario, lasted_ms: to - from, services, placed }
  const isHarmless = services.every(isWhole)
  if (isHarmless ? !isFollowed : scenario.undo === undefined)
    return { outcome: withRecording(outcome, rehearsal), isRestored: false }
  const isRestored = rehearsal.restore(scenario.undo ?? [])
  const later = services.map((one) => {
    const now = monitor.present(rehearsal.serviceName(one.service))
    return isWhole(one) || now === undefined ? one : { ...one, returned: isWhole(now) }
  })
  return { outcome: withRecording({ ...outcome, services: later }, rehearsal), isRestored }
}

function servicesAfter(
  rehearsal: Rehearsal,
  services: ReadonlyArray<Service>,
  scenario: Scenario,
  from: Instant,
  placed: ScenarioOutcome["placed"],
): ReadonlyArray<ServiceOutcome> {
  const { cluster, monitor } = rehearsal
  return services.flatMap((service) => {
    if (isJob(service.Spec)) return []
    const name = rehearsal.shortName(service.Spec.Name)
    const { gone } = scenario
    const measured = {
      ...measure(monitor.samples.get(service.Spec.Name) ?? [], from, rehearsal.now),
      ...(gone?.service === name && goneFor(gone.for_ms)),
    }
    const why = isWhole(measured) ? undefined : reasonOf(rehearsal, service)
    // The good release already shows whether updates take a service away from its data.
    const data = isBadRelease(scenario) ? undefined : dataLeftBehind(rehearsal, service, placed)
    const update = (scenario.release || scenario.kind === "deployment") && service.UpdateStatus?.State
    const tasks = update === "updating" ? cluster.tasks(service.Spec.Name) : []
    const waiting = tasks.find(({ Status, DesiredState }) => Status.State === "pending" && isToRun(DesiredState))
      ?.Status.Err
    return [
      {
        service: name,
        ...measured,
        ...(why?.reason && why),
        ...(data && { data }),
        ...(update && { update }),
        ...(waiting && { waiting }),
      },
    ]
  })
}

const withRecording = (outcome: ScenarioOutcome, { recording }: Rehearsal): ScenarioOutcome =>
  recording === undefined ? outcome : { ...outcome, recording }

/** The services on each node, in the order of the stack. */
function servicesByNode(rehearsal: Rehearsal): ScenarioOutcome["placed"] {
  const { cluster } = rehearsal
  const placed: Record<string, ReadonlyArray<string>> = {}
  for (const { Spec } of rehearsal.services()) {
    const name = rehearsal.shortName(Spec.Name)
    for (const host of new Set(cluster.running(Spec.Name).flatMap((task) => cluster.hostOf(task) ?? [])))
      placed[host] = [...(placed[host] ?? []), name]
  }
  return placed
}

/**
 * The data that a service has left behind by moving to another node, if any. A volume of the same name on the new node,
 * such as another service's, does not count as its data.
 */
function dataLeftBehind(
  { cluster, namespace }: Rehearsal,
  { Spec }: Service,
  placed: ScenarioOutcome["placed"],
): ServiceOutcome["data"] {
  if (cluster.leader() === undefined) return undefined
  const container = Spec.TaskTemplate.ContainerSpec ?? {}
  // A task with protected volumes runs on another node only once they have moved there.
  const { knowsVolumes, guardsStackData } = cluster.world.policy
  const isBound = knowsVolumes && boundClaims(Spec, guardsStackData ? "follow" : "per-node").length > 0
  if (isBound && boundData(container) === undefined) return undefined
  // A database runs on another node only if that has the same folder.
  if (guardsStackData && databaseFoldersOf(Spec).length > 0) return undefined
  const volume =
    boundData(container) ?? writableMounts(container, "").find(({ kind, isData }) => kind === "local" && isData)?.source
  const homes = Object.keys(placed).filter((node) => placed[node]?.includes(descope(namespace, Spec.Name)))
  const [from] = homes
  if (volume === undefined || from === undefined) return undefined
  const hosts = cluster.running(Spec.Name).flatMap((task) => cluster.hostOf(task) ?? [])
  const to = hosts.find((node) => !homes.includes(node))
  return to === undefined ? undefined : { volume: descope(namespace, volume), from, to }
}

/** Why tasks of a service do not run, in Swarm's words. */
function reasonOf({ cluster, now }: Rehearsal, service: Service): Pick<ServiceOutcome, "reason" | "programFails"> {
  if (cluster.leader() === undefined) return { reason: noQuorum }
  const tasks = cluster.tasks(service.Spec.Name)
  const newest = (at: (typeof tasks)[number]): Instant => Date.parse(at.Status.Timestamp) || now
  const failed = tasks.filter(({ Status }) => Status.Err !== undefined && Status.Err !== "")
  const last = [...failed].sort((a, b) => newest(b) - newest(a))[0]
  if (last === undefined) return {}
  const { State, Err: reason = "" } = last.Status
  if (State === "failed") return { reason, programFails: !reason.startsWith("starting container failed") }
  if (State !== "pending") return { reason }
  const answer = cluster.request({ op: "explain", name: last.ID })
  return { reason: answer.Tasks[0]?.Summary ?? reason }
}
