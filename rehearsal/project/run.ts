// Runs the scenarios of a project on one simulated host, with the code of `drydock compose up`.

import { ServiceError } from "../../client/errors.ts"
import { labels } from "../../compose/engine/labels.ts"
import { descope, type Project } from "../../compose/index.ts"
import { repositoryOf } from "../../core/image-name.ts"
import { seconds } from "../../core/instant.ts"
import { messageOf } from "../../core/thrown.ts"
import type { ImageBehaviour } from "../../sim/docker/engine/images/image-behaviour.ts"
import { isWhole, type Moment, measure, type ScenarioOutcome, unharmed } from "../outcome.ts"
import { deployment, hostCrash, hostReboot, type Scenario, start } from "../scenario.ts"
import { type DescribedStack, profilesOf, type ServiceProfile } from "../stack/profile.ts"
import { behavioursOf, openPortsOf, withStandIns } from "../stack/stand-ins.ts"
import { followLinks, hostsOf } from "../wiring.ts"
import { engineRefusal } from "./refusal.ts"
import { SimulatedHost, serviceOf } from "./simulated-host.ts"
import { simulatedProject } from "./stand-ins.ts"

/** How long a scenario is watched: longer than a restart takes, and than the slowest known server needs to start. */
const watch_ms = seconds(40)

interface ProjectRun {
  readonly seed: string | number
  readonly stack: DescribedStack
  readonly previous?: DescribedStack | undefined
  readonly images?: ReadonlyArray<ImageBehaviour>
}

/**
 * Runs a project's scenarios. The project starts, all its services crash, and its host reboots. Then it is deployed
 * over its previous version, if there is one.
 */
export async function runProject(options: ProjectRun, project: Project): Promise<ReadonlyArray<ScenarioOutcome>> {
  const { stack, previous, images = [], seed } = options
  const profiles = profilesOf(stack, images)
  const all = { ...stack.specs, services: [...stack.specs.services, ...(previous?.specs.services ?? [])] }
  const newHost = () => SimulatedHost.start(String(seed), behavioursOf(all, images))
  const wait_ms = Math.max(watch_ms, ...images.map(({ startup_ms = 0 }) => 2 * startup_ms))
  const observe = async (host: SimulatedHost, scenario: Scenario, act: () => unknown): Promise<ScenarioOutcome> => {
    const from = host.now
    await act()
    host.run(wait_ms)
    const services = profiles
      .filter(({ mode }) => mode !== "job")
      .map(({ name }) => ({ service: name, ...measure(host.samples.get(name) ?? [], from, host.now) }))
    return { scenario, lasted_ms: host.now - from, services, placed: { host: profiles.map(({ name }) => name) } }
  }
  const simulated = simulate(project, stack, images)
  let failure: unknown
  const up = (host: SimulatedHost, one: Project) => host.up(one).catch((error) => (failure = error))

  const host = await newHost()
  const begun = host.now
  const first = await observe(host, start, () => up(host, simulated))
  const refusal = engineRefusal(project, stack.madeUp)
  if (refusal !== undefined) return [{ ...blamed(first, refusal, profiles), timeline: [] }]
  const timeline = timelineOf(host, profiles, begun)
  if (failure !== undefined) return [{ ...blamed(first, failure, profiles), timeline }]
  const exits = host.events.filter(({ Action }) => Action === "die").map(({ Actor }) => Actor.Attributes)
  const services = first.services.flatMap((own) => {
    if (isWhole(own)) return own
    const exit = exits.find((attributes) => attributes[labels.service] === own.service)
    if (exit === undefined) return { ...own, reason: "it does not respond" }
    const { exitCode = "0" } = exit
    // A program that exits with 0 has done its work.
    return exitCode === "0" ? [] : { ...own, reason: `it exits with ${exitCode}`, programFails: true }
  })
  // Exited jobs are started again, so that the host names that they use can be tested too.
  host.startExited()
  const links = followLinks(host.world, hostsOf(profiles), serviceOf)
  host.run(wait_ms)
  const outcomes = [
    { ...first, services, links, timeline },
    await observe(host, hostCrash, () => host.exitAll(1)),
    await observe(host, hostReboot, () => host.reboot()),
  ].map((outcome) => ({
    ...outcome,
    services: outcome.services.filter((own) => services.some(({ service }) => service === own.service)),
  }))
  if (previous?.project === undefined) return outcomes

  const old = simulate({ ...previous.project, name: project.name }, previous, images)
  const used = await newHost()
  await observe(used, start, () => up(used, old))
  const before = new Set(used.containers().map(({ Id }) => Id))
  failure = undefined
  const changed = await observe(used, deployment, () => up(used, simulated))
  const isReplaced = (name: string): boolean =>
    !used.containers().some((one) => serviceOf(one) === name && before.has(one.Id))
  const reason = messageOf(failure)
  const refusals =
    failure === undefined ? [] : [{ what: "the project", reason, services: [culprit(failure, profiles)] }]
  return [
    ...outcomes,
    {
      ...changed,
      refusals,
      services: changed.services.map((own) => ({ ...own, isReplaced: isReplaced(own.service) })),
    },
  ]
}

function simulate(project: Project, stack: DescribedStack, images: ReadonlyArray<ImageBehaviour>): Project {
  const profiles = profilesOf(stack, images)
  const jobs = profiles.flatMap(({ spec, mode }) => (mode === "job" ? spec.Name : []))
  const { services, namespace } = withStandIns(stack.specs, images, { jobs, ports: openPortsOf(profiles) })
  const containers = services.map(
    ({ Name, TaskTemplate }) => [descope(namespace, Name), TaskTemplate.ContainerSpec ?? {}] as const,
  )
  return simulatedProject(project, profiles, new Map(containers))
}

/**
 * The service that made `up` fail. An error of the engine names only a container or an image, so the service is
 * inferred from that.
 */
function culprit(error: unknown, profiles: ReadonlyArray<ServiceProfile>): string {
  if (error instanceof ServiceError && profiles.some(({ name }) => name === error.service)) return error.service

  const failure = messageOf(error)
  const isNamed = ({ name, source }: ServiceProfile): boolean =>
    [`"${name}"`, ...source.composeNames].some((one) => failure.includes(one)) ||
    failure
      .split(/-\d+\b/)
      .slice(0, -1)
      .some((part) => part.endsWith(`-${name}`))
  const words = failure.split(/[\s,"]+/).map((word) => repositoryOf(word.replace(/:$/, "")))
  const hasImage = ({ container }: ServiceProfile): boolean => words.includes(repositoryOf(container.Image ?? ""))
  const longestFirst = profiles.toSorted((a, b) => b.name.length - a.name.length)
  return (longestFirst.find(isNamed) ?? profiles.find(hasImage) ?? profiles[0])?.name ?? ""
}

/**
 * Blames the failure of `up` on one service. `up` stops at its first error, so the services that it never started count
 * as unharmed.
 */
function blamed(outcome: ScenarioOutcome, error: unknown, profiles: ReadonlyArray<ServiceProfile>): ScenarioOutcome {
  const reason = messageOf(error)
  const programFails = error instanceof ServiceError && error.programFails
  const service = culprit(error, profiles)
  const failed = { ...unharmed({ service, desired: 1 }), running: 0, fewest: 0, answered: 0, reason, programFails }
  return {
    ...outcome,
    failure: reason,
    services: [failed, ...outcome.services.filter((own) => own.service !== service).map(unharmed)],
  }
}

const events: Readonly<Record<string, string>> = {
  start: "starts",
  "health_status: healthy": "is healthy",
  "health_status: unhealthy": "is unhealthy",
}
const conditions: Readonly<Record<string, string>> = {
  service_healthy: "is healthy",
  service_completed_successfully: "has completed",
}

function timelineOf(
  host: SimulatedHost,
  profiles: ReadonlyArray<ServiceProfile>,
  begun: number,
): ReadonlyArray<Moment> {
  const moments = new Map<string, Moment>()
  for (const { Action, Actor, at } of host.events) {
    const service = Actor.Attributes[labels.service] ?? ""
    const what = Action === "die" ? `exits with ${Actor.Attributes.exitCode ?? "0"}` : events[Action]
    if (what === undefined || moments.has(`${service} ${what}`)) continue
    const source = profiles.find(({ name }) => name === service)?.source
    // A triggered job is left out, because it runs here only so that its connections can be tested.
    if (source?.isTriggered) continue
    const waits = [...(source?.waitsFor ?? [])]
    const after = waits.map(([other, condition]) => `${other} ${conditions[condition] ?? "has started"}`).join(", ")
    moments.set(`${service} ${what}`, { at: at - begun, service, what, ...(Action === "start" && after && { after }) })
  }
  return [...moments.values()]
}
