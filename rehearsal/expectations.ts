import type { Instant, Millis } from "../core/instant.ts"
import { isToRun } from "../core/model/index.ts"
import type { TaskSpec } from "../core/model/task-spec.ts"
import { specRecordOf } from "../core/store/reader.ts"
import { hasLatestVersion } from "../scheduler/current-task.ts"
import type { Expectation, Position, TestStep } from "./file/settings.ts"
import type { Rehearsal } from "./rehearsal.ts"
import { calledBy, figuresOf, spansOf, type Traffic } from "./requests.ts"
import { duration } from "./words.ts"

export interface Missed {
  /** The service of the expectation. Undefined if an action failed. */
  readonly service?: string
  readonly expected: string
  readonly actual: string
  readonly position: Position
}

type Expected = Extract<TestStep, { kind: "expect" }>

/** How often an expectation is checked while it has to come true. */
const interval: Millis = 100

/** Checks a rehearsal against the expectations of one test. */
export class Expectations {
  readonly #rehearsal: Rehearsal
  readonly #settings: Pick<Traffic, "loads" | "calls">
  readonly #started: Instant
  /** The `expect` steps that held, each with its period, and the services that did not respond at the end of it. */
  readonly #met = new Map<
    Expected,
    { readonly from: Instant; readonly to: Instant; readonly down: ReadonlyArray<string> }
  >()

  constructor(rehearsal: Rehearsal, settings: Pick<Traffic, "loads" | "calls">) {
    this.#rehearsal = rehearsal
    this.#settings = settings
    this.#started = rehearsal.now
  }

  /** Checks the expectations of a step, and lets as much time pass as it asks for. */
  check(step: Expected): Missed | undefined {
    const rehearsal = this.#rehearsal
    const { expectations, within = 0, during } = step
    const from = during === undefined ? this.#started : rehearsal.now
    if (during !== undefined) rehearsal.run(during)
    for (const end = rehearsal.now + within; ; rehearsal.run(interval)) {
      const [missed] = expectations.flatMap((one) => this.#missed(step, one, from, rehearsal.now) ?? [])
      if (missed === undefined)
        this.#met.set(step, {
          from,
          to: rehearsal.now,
          down: expectations.map(({ service }) => service).filter((name) => this.#isDown(name)),
        })
      if (missed === undefined || rehearsal.now >= end) return missed
    }
  }

  /**
   * Checks a test again after the cluster has settled, so that it cannot pass by checking too early. Limits on errors
   * and outages have to hold for the whole outage in which they were checked, and for everything that followed from the
   * last action. No service of the test may be down unless the test expects that.
   */
  checkAftermath(steps: ReadonlyArray<TestStep>): Missed | undefined {
    const rehearsal = this.#rehearsal
    rehearsal.recover()
    const traffic = this.#traffic()
    const backAt = (service: string, from: Instant): Instant | undefined =>
      spansOf(service, traffic, from, rehearsal.now).find(({ answered }) => answered > 0)?.at ??
      (this.#isDown(service) ? undefined : rehearsal.now)
    const lastAction = steps.findLastIndex((one) => one.kind === "step" && !("wait" in one.step))
    for (const [step, { from, to, down }] of this.#met) {
      const isOpen = steps.indexOf(step) > lastAction && step.during === undefined
      for (const one of step.expectations.filter(isLimit)) {
        const { service, figure, text } = one
        if (!isOpen && !down.includes(service)) continue
        const end = backAt(service, to)
        if (end === undefined && figure === "outage")
          return { service, expected: text, actual: "down permanently", position: step.position }
        const missed = this.#missed(step, one, from, isOpen ? rehearsal.now : (end ?? rehearsal.now))
        if (missed) return missed
      }
    }
    const said = [...this.#met.keys()].flatMap(({ expectations }) => expectations)
    const isMeantDown = (name: string): boolean => said.some((one) => one.service === name && expectsDown(one))
    const services = said.length > 0 ? said.map(({ service }) => service) : [...traffic.samples.keys()]
    const service = services.find(
      (name) =>
        (traffic.samples.get(name)?.at(-1)?.desired ?? 0) > 0 &&
        this.#isDown(name) &&
        ![...calledBy(name, traffic.calls)].some(isMeantDown),
    )
    const position = steps.at(-1)?.position
    return service === undefined
      ? undefined
      : position && { service, expected: `${service} to respond at the end`, actual: "down permanently", position }
  }

  #isDown(service: string): boolean {
    const { now } = this.#rehearsal
    return spansOf(service, this.#traffic(), now, now)[0]?.answered === 0
  }

  #traffic(): Traffic {
    const { monitor, changes, specs } = this.#rehearsal
    const own = [...monitor.samples].filter(([name]) => specs.has(name))
    return {
      ...this.#settings,
      changes,
      samples: new Map(own.map(([name, list]) => [this.#rehearsal.shortName(name), list])),
    }
  }

  #missed({ within, during, position }: Expected, one: Expectation, from: Instant, to: Instant): Missed | undefined {
    const { value, text } = this.#actual(one, from, to, during !== undefined)
    const time =
      during !== undefined ? ` during ${duration(during)}` : within !== undefined ? ` within ${duration(within)}` : ""
    return holds(one, value)
      ? undefined
      : { service: one.service, expected: `${one.text}${time}`, actual: text, position }
  }

  /**
   * The value of an expectation's figure, now or over the measured period. With `always`, the value for replicas is the
   * first count in the period that missed the expectation, if any did.
   */
  #actual(
    expectation: Expectation,
    from: Instant,
    to: Instant,
    always: boolean,
  ): { readonly value: number; readonly text: string } {
    const { service, figure } = expectation
    if (figure === "updated" || figure === "completed") {
      const value = this.#tasksOf(service, figure)
      return { value, text: String(value) }
    }
    const traffic = this.#traffic()
    const samples = traffic.samples.get(service)
    if (samples === undefined) return { value: Number.NaN, text: `a job (write ${service} completed: 1)` }
    if (figure === "replicas") {
      const counted = samples.slice(
        always
          ? Math.max(
              0,
              samples.findLastIndex(({ at }) => at <= from),
            )
          : -1,
      )
      const { running = 0, desired = 0 } =
        counted.find((sample) => !holds(expectation, sample.running)) ?? counted[0] ?? {}
      return { value: running, text: `${running}/${desired}` }
    }
    const figures = figuresOf(service, traffic, from, to)
    if (figure === "errors") return { value: figures.errors, text: `${Number((figures.errors * 100).toPrecision(3))}%` }
    const time = figure === "outage" ? figures.outage_ms : figures[figure]
    return { value: time, text: duration(time) }
  }

  /**
   * Counts the running tasks whose spec differs from the file's ("updated"), or the tasks of the last run that have
   * finished ("completed").
   */
  #tasksOf(name: string, figure: "updated" | "completed"): number {
    const rehearsal = this.#rehearsal
    const service = rehearsal.services().find(({ Spec }) => Spec.Name === rehearsal.serviceName(name))
    const store = rehearsal.cluster.world.bestStore()
    if (service === undefined || store === undefined) return 0
    const tasks = store.find("tasks", "service", service.ID)
    if (figure === "completed")
      return tasks.filter(
        ({ Status, SpecVersion }) => Status.State === "complete" && hasLatestVersion(service, { SpecVersion }),
      ).length
    const deployed = releaseOf(rehearsal.specs.get(service.Spec.Name)?.TaskTemplate)
    return tasks.filter(
      (task) =>
        task.Status.State === "running" &&
        isToRun(task.DesiredState) &&
        releaseOf(specRecordOf(store, task)?.Spec) !== deployed,
    ).length
  }
}

/** The parts of a task spec that `update` and `rotate` change. */
const releaseOf = ({ ContainerSpec: { Image, Secrets = [], Configs = [] } = {} }: TaskSpec = {}): string =>
  [Image, ...Secrets.map(({ SecretName }) => SecretName), ...Configs.map(({ ConfigName }) => ConfigName)].join()

const isOfFailures = ({ figure }: Expectation): boolean => figure === "errors" || figure === "outage"

/** Whether an expectation is an upper limit on errors or outages, which further failures could break. */
const isLimit = (one: Expectation): boolean => isOfFailures(one) && holds(one, 0)

/** Whether an expectation says that a service is down: "db: 0/1", "web errors: 100%", or a job that is done. */
const expectsDown = (one: Expectation): boolean =>
  one.figure === "completed" ||
  (isOfFailures(one) ? !holds(one, 0) : one.figure === "replicas" && holds(one, 0) && !holds(one, 1))

function holds({ comparison, value }: Expectation, actual: number): boolean {
  switch (comparison) {
    case "<":
      return actual < value
    case "<=":
      return actual <= value
    case ">":
      return actual > value
    case ">=":
      return actual >= value
    case "=":
      // An error rate is a sum of fractions, so the comparison allows for rounding errors.
      return Math.abs(actual - value) < 1e-6
  }
}
