import { type Answer, outOfSequence } from "../../core/errors.ts"
import { seconds } from "../../core/instant.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { Input } from "../world/input.ts"
import { digestOf } from "./digest.ts"
import { LiveSession, SessionLog } from "./live-session.ts"
import { commandFor, describeAction, isAction } from "./repetition/actions.ts"
import { Counterparts, UnknownObject } from "./repetition/counterparts.ts"
import { type OriginalRun, refusalIn } from "./repetition/original-run.ts"
import type { Act, Run } from "./run.ts"
import { Diverged, type Entry, type Moment } from "./session.ts"

/**
 * Replays the requests of another release's recording at the same times. This release generates other IDs, so requests are
 * changed to name the corresponding objects. Undefined if a change names an object that cannot be identified.
 */
export function redone({ options, entries, end, ...rest }: Run): Run | undefined {
  const repetition = new Repetition(options)
  const last = end ?? entries.at(-1)
  if (last && !(repetition.repeat(entries, last) && repetition.hasFoundAll)) return undefined
  const warnings = [...(rest.warnings ?? []), ...repetition.skipped]
  return { ...rest, ...repetition.soFar, ...(warnings.length > 0 && { warnings }) }
}

/** An input as it is repeated. */
export interface Prepared {
  /** Undefined if the input cannot be repeated at all. */
  readonly input: Input | undefined
  /** Whether the input has lost so much that it no longer does what it did. */
  readonly isHollow?: boolean
}

/** How often an update is sent, if its object keeps changing while it is on its way. */
const attempts_max = 5

/** How long an action waits for responses that its client had got by then in the original run. */
const delay_ms_max = seconds(30)

/**
 * A session that repeats the inputs of a run which goes another way here, because another release has recorded it, or
 * because a link has dropped some of its text. Versions and IDs are translated to those of this session.
 */
export class Repetition extends LiveSession {
  readonly #original: OriginalRun | undefined
  readonly counterparts: Counterparts
  /** Whether every object that a change has named was identified. */
  hasFoundAll = true
  /** The actions that were sent, each as a command or else as a comment. */
  readonly actions: Array<Act> = []
  /** The networks that were inspected since the last change. This is how a client turns `--network NAME` into an ID. */
  #inspected: string[] = []
  /** The actions that have not had their effect here, or not yet, each with its description. */
  readonly #undone = new Map<Input, string>()
  /** The actions that await their response, each with the event after which the original run had it. */
  readonly #unanswered = new Map<Input, number>()
  /** The updates that are to be sent again after the present event. */
  readonly #retries: Array<() => void> = []

  /** With the `original` run, every object has a counterpart here, and every action an outcome to compare with. */
  constructor(options: Run["options"], original?: OriginalRun) {
    super({ ...options, log: new SessionLog(Number.POSITIVE_INFINITY) })
    this.#original = original
    this.counterparts = new Counterparts(original?.identities ?? new Map(), this.world)
  }

  /** The run of this session up to now. */
  get soFar(): Run {
    return { options: this.options, entries: [...this.log.entries], end: { ...this.moment, digest: digestOf(this) } }
  }

  /** A sentence for each action that was not repeated. */
  get skipped(): ReadonlyArray<string> {
    return [...new Set(this.#undone.values())].map((action) => `Not repeated: ${action}.`)
  }

  /** Applies each input at its time, and runs until `end`. Returns false if that takes far more events than it did. */
  repeat(entries: ReadonlyArray<Entry>, end: Moment): boolean {
    // Another release takes about as many events. Far more mean that the times are wrong, and might never be reached.
    const events_max = this.#original ? Number.POSITIVE_INFINITY : 10 * end.event + 10_000
    for (const entry of entries) {
      if (!this.#runTo(entry, events_max)) return false
      if (isAction(entry.input)) this.#awaitResponses(entry.event)
      this.#send(entry.input, 1)
    }
    if (!this.#runTo(end, events_max)) return false
    this.#awaitResponses(end.event)
    return true
  }

  /** The last change to a translated input. `given` is the input as the run has it. */
  protected prepare(input: Input, _given: Input): Prepared {
    return { input }
  }

  #runTo({ event, at }: Moment, events_max: number): boolean {
    const { queue } = this.world
    // Once the runs have parted, all events of an instant come first: the input may need the response to an earlier one.
    while (queue.nextAt !== undefined && (queue.nextAt < at || (queue.nextAt === at && queue.processed !== event))) {
      if (queue.processed > events_max) return false
      this.#runNext()
    }
    queue.waitUntil(Math.max(at, queue.now))
    return true
  }

  #runNext(): void {
    this.world.queue.runNext()
    for (const retry of this.#retries.splice(0)) retry()
  }

  /** Lets time pass until the responses are there that the original run had by this event. An action may depend on them. */
  #awaitResponses(event: number): void {
    const { queue } = this.world
    const deadline = queue.now + delay_ms_max
    for (const [input, answeredAt] of this.#unanswered) {
      if (answeredAt > event) continue
      while (this.#unanswered.has(input) && (queue.nextAt ?? deadline) < deadline) this.#runNext()
      this.#unanswered.delete(input)
    }
  }

  #send(given: Input, attempt: number): void {
    const outcome = this.#original?.outcomes.get(given)
    const translation = this.#translated(given)
    const { input, isHollow = false } = this.prepare(translation ?? given, given)
    const action = describeAction(input ?? given, input && this.world)
    if (translation === undefined || input === undefined) {
      // What the original run has refused is not missing here.
      if (outcome?.refusal === undefined) this.#undone.set(given, action)
      return
    }

    const isAwaited = isAction(given) && outcome !== undefined && outcome.refusal === undefined
    if (isAwaited || isHollow) this.#undone.set(given, action)
    const command = outcome?.refusal === undefined ? commandFor(input, this.world) : undefined
    if (isAction(input)) this.actions.push({ at: this.now, line: command ?? `# ${action}` })
    if (isAwaited) this.#unanswered.set(given, outcome.event)
    const answer = (result: Answer<unknown>): void => {
      this.counterparts.noteImage(outcome?.image, result)
      const refusal = refusalIn(result)
      if (refusal === undefined && !isHollow) this.#undone.delete(given)
      // The status of an object changes its version too.
      const isOvertaken = refusal === outOfSequence.message && this.#unanswered.has(given)
      if (isOvertaken && attempt < attempts_max) this.#retries.push(() => this.#send(given, attempt + 1))
      else this.#unanswered.delete(given)
    }
    try {
      this.apply(input, { answer })
    } catch (error) {
      if (!(error instanceof Diverged)) throw error
      this.#undone.set(given, action)
      this.#unanswered.delete(given)
    }
  }

  /** An input with the IDs and versions of this session. Undefined if it changes an object that cannot be identified. */
  #translated(given: Input): Input | undefined {
    const outcome = this.#original?.outcomes.get(given)
    try {
      const input = this.counterparts.translate(this.#original?.withPlaceholders.get(given) ?? given)
      const store = this.world.bestStore()
      if (outcome?.refusal === outOfSequence.message) return withVersion(input, 0)
      if (input.type === "update") return withVersion(input, this.swarm?.Version.Index ?? input.update.version)
      if (input.type !== "request" || store === undefined) return input

      const { request } = input
      if (request.op === "network.inspect") this.#inspected.push(request.name)
      // A read changes nothing, so the run is the same if it finds no object.
      if (!isAction(input)) return input
      // The releases of the two runs may have other numbers.
      const isReleased = "after" in request && outcome !== undefined && outcome.refusal === undefined
      const { after: _, ...unconditional } = { after: 0, ...request }
      return { ...input, request: translated(isReleased ? unconditional : request, store, this.#inspected.splice(0)) }
    } catch (error) {
      if (!(error instanceof UnknownObject)) throw error
      this.hasFoundAll = false
      return undefined
    }
  }
}

function withVersion(input: Input, version: number): Input {
  if (input.type === "update") return { ...input, update: { ...input.update, version } }
  return input.type === "request" && "version" in input.request
    ? { ...input, request: { ...input.request, version } }
    : input
}

/** Whether a text has the form of the ID of a swarm's object. */
const isId = (text: string): boolean => /^[0-9a-z]{25}$/.test(text)

function translated(request: ControlRequest, store: ClusterStore, inspected: readonly string[]): ControlRequest {
  switch (request.op) {
    case "service.update": {
      const found = byName(store, "services", request.name, request.spec.Name)
      // A client sends back the networks that it was shown, in their order.
      const networks = found.Spec.TaskTemplate.Networks?.map(({ Target = "" }) => Target) ?? []
      return {
        ...request,
        name: found.ID,
        version: found.Version.Index,
        spec: withOwnFiles(withOwnNetworks(request.spec, networks, store), store),
      }
    }
    case "secret.update":
    case "config.update": {
      const found = byName(
        store,
        request.op === "secret.update" ? "secrets" : "configs",
        request.name,
        request.spec.Name,
      )
      return { ...request, name: found.ID, version: found.Version.Index }
    }
    case "node.update": {
      const nodes = [...store.all("nodes")]
      const found = nodes.find(({ ID, Description }) => ID === request.name || Description.Hostname === request.name)
      if (found === undefined) throw new UnknownObject()
      return { ...request, version: found.Version.Index }
    }
    case "service.create":
      return { ...request, spec: withOwnFiles(withOwnNetworks(request.spec, inspected, store), store) }
    default:
      if ("name" in request && isId(request.name) && !isThere(store, request.name)) throw new UnknownObject()
      return request
  }
}

const tables = ["nodes", "services", "tasks", "networks", "secrets", "configs"] as const

const isThere = (store: ClusterStore, id: string): boolean => tables.some((table) => store.get(table, id) !== undefined)

function byName<T extends "services" | "secrets" | "configs">(store: ClusterStore, table: T, id: string, name: string) {
  const found = store.get(table, id) ?? [...store.all(table)].find((one) => one.Spec.Name === name)
  if (found === undefined) throw new UnknownObject()
  return found
}

/** Replaces unknown network IDs by the `candidates` at their positions, if there is one candidate for each network. */
function withOwnNetworks(spec: ServiceSpec, candidates: readonly string[], store: ClusterStore): ServiceSpec {
  const Networks = spec.TaskTemplate.Networks?.map((network, at, all) => {
    const { Target = "" } = network
    if (!isId(Target) || store.get("networks", Target) !== undefined) return network
    const candidate = candidates.length === all.length ? candidates[at] : undefined
    if (candidate === undefined || (isId(candidate) && !isThere(store, candidate))) throw new UnknownObject()
    return { ...network, Target: candidate }
  })
  return Networks ? { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } } : spec
}

/**
 * Replaces the IDs in references to secrets and configs, by the names beside them. A name that does not exist is left
 * for the manager to refuse.
 */
function withOwnFiles(spec: ServiceSpec, store: ClusterStore): ServiceSpec {
  const container = spec.TaskTemplate.ContainerSpec
  if (container === undefined) return spec
  const idOf = (table: "secrets" | "configs", name: string | undefined): string | undefined =>
    [...store.all(table)].find(({ Spec }) => Spec.Name === name)?.ID
  const Secrets = container.Secrets?.map((one) => ({
    ...one,
    SecretID: idOf("secrets", one.SecretName) ?? one.SecretID,
  }))
  const Configs = container.Configs?.map((one) => ({
    ...one,
    ConfigID: idOf("configs", one.ConfigName) ?? one.ConfigID,
  }))
  const ContainerSpec = { ...container, ...(Secrets && { Secrets }), ...(Configs && { Configs }) }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}
