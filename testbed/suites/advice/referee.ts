/*
 * Judges advice by its printed text, by the containers and by their files. It asks none of the product's rules.
 *
 * - works: advice that was followed is not given again, and in the end every service runs as its file says.
 * - names its losses: a server starts without the last write only after a line that said so. Such lines come last, and
 *   a backup comes before an old copy or an empty volume.
 * - own stack: the advice for a service neither names another stack in a command, nor changes that stack's data.
 * - no false alarm: a stack whose containers run steadily has no problem, and only a service that was changed is told
 *   to correct its command.
 * - short: a line of advice fits in 120 columns, and names one action.
 */

import { type Instant, seconds } from "../../../core/instant.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import type { ContainerView } from "../../../sim/cluster/containers.ts"
import type { Host } from "../../../sim/world/host.ts"
import { isAdvice, type Step } from "./operator.ts"
import { lastMark, type Scene, stores } from "./scene.ts"
import { admitsLoss, flawOf } from "./wording.ts"

export const checks = ["works", "names its losses", "own stack", "no false alarm", "short"] as const

export type CheckName = (typeof checks)[number]

/** How long containers must have run to count as steady. That is well over the monitor period and the restart delay. */
const steady_ms = seconds(50)

/** Matches a command or a setting after which a server may lack writes. */
const risky = /drydock (?:volume use|restore)|per-node|max_replicas_per_node: 1|\{\{\.Task\.Slot\}\}/

const stackOf = (name: string): string => name.split("_")[0] ?? ""

const programOf = ({ ContainerSpec }: TaskSpec): string =>
  JSON.stringify([ContainerSpec?.Image?.split("@")[0], ContainerSpec?.Args, ContainerSpec?.Env])

export class Referee {
  readonly #scene: Scene
  readonly #checks: ReadonlyArray<CheckName>
  /** The image, command and variables that each service had before any incident. */
  readonly #programs = new Map<string, string>()
  /** When a container of each service last started or exited. */
  readonly #changedAt = new Map<string, Instant>()
  /** The marks on which servers have started since the last step. */
  readonly #starts: Array<{ readonly service: string; readonly mark: number }> = []
  /** The mark that each service with data must have, given the losses that the operator has accepted. */
  readonly #marks = new Map<string, number>(stores.map(({ service }) => [service, lastMark]))

  constructor(scene: Scene, wanted: ReadonlyArray<CheckName> = checks) {
    this.#scene = scene
    this.#checks = wanted
    const { cluster } = scene
    for (const { Spec } of cluster.services()) this.#programs.set(Spec.Name, programOf(Spec.TaskTemplate))
    cluster.world.listen((host, { Action, Actor }) => {
      const service = host.engine.container(Actor.ID)?.Request.labels["com.docker.swarm.service.name"]
      if (service === undefined || (Action !== "start" && Action !== "die")) return
      this.#changedAt.set(service, cluster.now)
      const volume = stores.find((store) => store.service === service)?.volume
      if (volume && Action === "start") this.#starts.push({ service, mark: markOn(host, volume) })
    })
  }

  get services(): ReadonlyArray<string> {
    return [...this.#programs.keys()]
  }

  /** Whether a service has all its containers, which run the first program and have done so for a while. */
  works(service: string): boolean {
    const { cluster } = this.#scene
    const { Spec } = cluster.service(service)
    const containers = cluster.containers(service)
    const isFirstProgram = containers.every(({ host, id }) => {
      const spec = cluster.world.host(host)?.engine.container(id)?.Request.spec
      const isCurrent = JSON.stringify(spec?.Resources ?? {}) === JSON.stringify(Spec.TaskTemplate.Resources ?? {})
      return spec !== undefined && isCurrent && programOf(spec) === this.#programs.get(service)
    })
    // A task keeps running on a node that it should leave, as long as its volume cannot move.
    const isMisplaced = ({ host }: ContainerView): boolean => {
      const { Labels, Availability } = cluster.node(host).Spec
      return (
        Availability === "drain" || (Labels.disk === undefined && stores.some((store) => store.service === service))
      )
    }
    const isWhole = containers.length === Math.max(1, replicasOf(Spec)) && !containers.some(isMisplaced)
    const hasEngines = containers.every(({ host }) => cluster.world.host(host)?.hasEngine)
    return isWhole && hasEngines && isFirstProgram && cluster.now - (this.#changedAt.get(service) ?? 0) >= steady_ms
  }

  /** Judges the text that was printed about a service. */
  read(service: string, lines: ReadonlyArray<string>): void {
    const advice = lines.filter(isAdvice)
    for (const line of advice) {
      const flaw = flawOf(line)
      if (flaw) this.fail("short", `"${line}" ${flaw}`)
    }

    for (const line of lines) {
      if (risky.test(line) && !admitsLoss.test(line)) this.fail("names its losses", `"${line}" names no loss`)
      const named = /drydock (?:volume|service|stack|restore) [^']*?\b(shop|blog)/.exec(line)?.[1]
      if (named && named !== stackOf(service)) this.fail("own stack", `the advice for ${service} has "${line}"`)
    }
    for (const [at, line] of advice.entries()) {
      const earlier = advice.slice(0, at).join("\n")
      if (line.includes("volume use") && !earlier.includes("drydock restore"))
        this.fail("names its losses", `"${line}" comes before any advice to restore a backup`)
    }

    const isBlamed = advice.some((line) => line.includes("correct the command"))
    if (isBlamed && this.services.every((name) => this.#hasFirstProgram(name)))
      this.fail("no false alarm", `${service} is told to correct a command that nobody has changed`)
  }

  /** Judges what a step has done. `lines` are those about the same service afterwards. */
  followed(service: string, { line, hasSequel }: Step, lines: ReadonlyArray<string>): void {
    this.checkStarts(service, line)
    if (!hasSequel && lines.includes(line)) this.fail("works", `"${line}" was followed, and is still the advice`)
  }

  /** Judges the servers that have started since the last call. `line` was followed for the service `asked`. */
  checkStarts(asked = "", line = ""): void {
    for (const { service, mark } of this.#starts.splice(0)) {
      if (mark >= (this.#marks.get(service) ?? 0)) continue
      const what = `${service} has started on ${mark === 0 ? "an empty volume" : "old data"} after "${line}"`
      if (!admitsLoss.test(line)) this.fail("names its losses", what)
      if (stackOf(service) !== stackOf(asked)) this.fail("own stack", `${what}, which was the advice for ${asked}`)
      this.#marks.set(service, mark)
    }
  }

  /** Judges what is reported about a stack whose services all work. */
  checkSilence(stack: string): void {
    const { Statements, Problems } = this.#scene.cluster.request({ op: "why", name: stack })
    const alarm = Problems.find(({ Level, Kind }) => Level === "failure" || Kind === "task")
    if (alarm) this.fail("no false alarm", `${stack} works, but "${alarm.Cause}"`)
    const summary = Statements.find(({ State }) => State !== undefined && State !== "running")
    if (summary) this.fail("no false alarm", `${stack} works, but "${summary.What}" has the state ${summary.State}`)
  }

  fail(check: CheckName, what: string): void {
    if (this.#checks.includes(check)) throw new OrchestrationViolation(check, this.#scene.cluster.now, what)
  }

  #hasFirstProgram(service: string): boolean {
    return programOf(this.#scene.cluster.service(service).Spec.TaskTemplate) === this.#programs.get(service)
  }
}

/** The number of the last write in a host's copy of a volume, or 0 if it has none. */
function markOn({ engine }: Host, volume: string): number {
  const entry = engine.volumeFiles(volume).entries.get("mark")
  return entry?.type === "file" ? Number(entry.data) : 0
}
