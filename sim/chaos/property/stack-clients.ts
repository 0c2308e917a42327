import * as Result from "effect/Result"
import type { Millis } from "../../../core/instant.ts"
import { Random } from "../../../core/random.ts"
import { messageOf } from "../../../core/thrown.ts"
import { replicaOf } from "../../actions/engines.ts"
import { oneOf } from "../../actions/fields.ts"
import { checkOptionNames } from "../../cluster/arguments.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { listContainers } from "../../cluster/containers.ts"
import { connect } from "../../ports/connect.ts"
import { exchange, failureTexts } from "../../ports/exchange.ts"
import { type FetchOptions, type FetchResponse, fetchOptionNames, readRequest, responseOf } from "../../ports/fetch.ts"
import type { FailureCode, Stream } from "../../ports/stream.ts"
import {
  isAnswered,
  type ListedValues,
  WorkloadHistory,
  type WriteOutcome,
  writeOutcomes,
} from "../workload/history.ts"
import { type Clients, describeError, readLast } from "../workload/last-reads.ts"
import { CheckMisuse } from "./check.ts"
import { lastRead_ms, type RunUntil } from "./target.ts"

/** An HTTP request to a published port, with the arguments of `cluster.fetch`. */
export type WorkloadRequest = { readonly url: string } & FetchOptions

/** How clients add values to your stack, and list them. `noLostWrites()` and `noStaleReads()` judge what they see. */
export interface StackWorkload {
  /** The request that adds a value. Each value is a new whole number. */
  add(value: number): WorkloadRequest
  /** The request that lists all values. A response counts if its status is from 200 to 299. */
  list(): WorkloadRequest
  /** What the response to `add` means. Default: "acknowledged" for a status from 200 to 299, and otherwise "unknown". */
  outcomeOf?(response: FetchResponse): WriteOutcome
  /** The values in the response to `list`. Default: its body is a JSON array of them. */
  valuesOf?(response: FetchResponse): ListedValues
}

/** The pause between two adds. It is short after a change, and grows while nothing happens, which keeps long runs cheap. */
const pause_ms_min: Millis = 1_200
const pause_ms_max: Millis = 20_000

/** The first pause between two attempts, before the steps and after them. */
const retry_ms: Millis = 1_000

/** The most requests that are sent together to reach every replica. */
const replicas_max = 8

const isSuccess = ({ status }: FetchResponse): boolean => status >= 200 && status < 300

type Reply = Result.Result<FetchResponse, FailureCode>

const describeReply = (reply: Reply, by: string): string =>
  Result.isFailure(reply)
    ? failureTexts[reply.failure]
    : `${by} answered with HTTP ${reply.success.status} ${reply.success.body}`.trim()

/** The clients of a stack's workload. They act between events, so a recording has all their requests. */
export class StackClients implements Clients {
  readonly history = new WorkloadHistory(this)
  readonly #cluster: Cluster
  readonly #workload: StackWorkload
  readonly #random: Random
  /** What follows a response. A response comes in the middle of an event, where no request can be recorded. */
  readonly #followUps: Array<() => void> = []
  #addAt: Millis = Number.POSITIVE_INFINITY
  #pause_ms = pause_ms_min
  #isRunning = false
  #hasLastAddFailed = false

  constructor(cluster: Cluster, workload: StackWorkload) {
    this.#cluster = cluster
    this.#workload = workload
    this.#random = new Random(`${cluster.world.seed}/workload`)
  }

  get now(): Millis {
    return this.#cluster.now - this.#cluster.world.start
  }

  /** Reads what the setup has left, and adds a first value for the first fault to lose. Returns why that failed. */
  start(runUntil: RunUntil): string | undefined {
    const { history } = this
    const end = this.now + lastRead_ms
    const retry = (call: (done: () => void) => void, hasSucceeded: () => boolean): boolean => {
      for (let pause_ms = retry_ms; this.now < end; pause_ms *= 2) {
        let hasEnded = false
        call(() => {
          hasEnded = true
        })
        runUntil(() => hasEnded, lastRead_ms)
        if (hasSucceeded()) return true
        runUntil(() => false, pause_ms)
      }
      return false
    }

    const untested = `within ${lastRead_ms} ms after the setup, so the run can test nothing`
    if (
      !retry(
        (done) => this.#list(done),
        () => history.calls.some(isAnswered),
      )
    )
      return `no list succeeded ${untested}. ${describeError(history.lastErrors.list)}`
    history.initial = history.calls.find(isAnswered)?.result.values ?? history.initial
    if (
      !retry(
        (done) => this.add(done),
        () => history.acknowledged.size > 0,
      )
    )
      return `no add was acknowledged ${untested}. ${describeError(history.lastErrors.add)}`

    this.#isRunning = true
    this.hurry()
    return undefined
  }

  /** Ends the steady calls, and makes the last reads. Returns why there is nothing to judge. */
  finish(runUntil: RunUntil): string | undefined {
    this.#isRunning = false
    const waits = readLast(this, retry_ms, lastRead_ms)
    for (let next = waits.next(); ; next = waits.next()) {
      if (next.done) return next.value
      runUntil(next.value.isDone, next.value.span_ms)
    }
  }

  /** Makes calls frequent again, because a fault has begun or ended. */
  hurry(): void {
    this.#pause_ms = pause_ms_min
    // Steps often come in quick succession, and share one call then.
    this.#addAt = Math.min(this.#addAt, this.now + this.#random.int(pause_ms_min / 3))
  }

  afterEvent(): void {
    if (this.#isRunning && this.now >= this.#addAt) {
      this.#addAt = this.now + this.#random.range(this.#pause_ms / 2, this.#pause_ms)
      this.#pause_ms = Math.min(pause_ms_max, 4 * this.#pause_ms)
      // Two adds at once find an update that overwrites another. A read right after an add finds a replica that lags.
      if (this.#random.chance(0.15)) this.add()
      this.add(this.#random.chance(0.5) ? () => this.#followUps.push(() => this.#list()) : undefined)
    }
    while (this.#followUps.length > 0) this.#followUps.shift()?.()
  }

  /** Sends an add to every replica. The result tells whether all have ended, and one was acknowledged. */
  addEverywhere(): () => boolean {
    const before = this.history.acknowledged.size
    const haveEnded = this.#everywhere((done) => this.add(done))
    return () => haveEnded() && this.history.acknowledged.size > before
  }

  listEverywhere(): () => boolean {
    return this.#everywhere((done) => this.#list(done))
  }

  add(done?: () => void): void {
    const call = this.history.beginAdd()
    this.#send(
      "add",
      () => this.#workload.add(call.value),
      (reply, by) => {
        let outcome: WriteOutcome = "unknown"
        let words = describeReply(reply, by)
        try {
          outcome = this.#outcomeOf(reply)
        } catch (error) {
          // A proxy's error page is no JSON, for example.
          words = `outcomeOf could not read the response (${messageOf(error)}): ${words}`
        }
        call.end(outcome, by, words)
        // A service has just come back, perhaps without some of its data.
        if (outcome === "acknowledged" && this.#hasLastAddFailed)
          this.#addAt = Math.min(this.#addAt, this.now + retry_ms)
        this.#hasLastAddFailed = outcome !== "acknowledged"
        done?.()
      },
    )
  }

  #outcomeOf(reply: Reply): WriteOutcome {
    // Without a connection, the request was never sent.
    if (Result.isFailure(reply)) return reply.failure === "ECONNREFUSED" ? "refused" : "unknown"
    const response = reply.success
    if (this.#workload.outcomeOf === undefined) return isSuccess(response) ? "acknowledged" : "unknown"

    const outcome = this.#workload.outcomeOf(response)
    this.#followUps.push(() => asMisuse("outcomeOf", () => oneOf(writeOutcomes).check(outcome, "its result", {})))
    return writeOutcomes.includes(outcome) ? outcome : "unknown"
  }

  #list(done?: () => void): void {
    const call = this.history.beginList()
    this.#send(
      "list",
      () => this.#workload.list(),
      (reply, by) => {
        if (Result.isFailure(reply) || !isSuccess(reply.success)) call.fail(describeReply(reply, by))
        else {
          try {
            call.end(
              this.#workload.valuesOf ? this.#workload.valuesOf(reply.success) : JSON.parse(reply.success.body),
              by,
            )
          } catch (error) {
            call.fail(`valuesOf could not read the response (${messageOf(error)}): ${describeReply(reply, by)}`)
          }
        }
        done?.()
      },
    )
  }

  /** Makes as many calls at once as the largest service has replicas, which take turns. */
  #everywhere(call: (done: () => void) => void): () => boolean {
    const replicas = new Map<string, number>()
    for (const { service } of listContainers(this.#cluster.world))
      replicas.set(service, (replicas.get(service) ?? 0) + 1)
    const count = Math.min(replicas_max, Math.max(1, ...replicas.values()))

    let open = count
    for (let i = 0; i < count; i++) call(() => open--)
    return () => open === 0
  }

  #send(name: "add" | "list", describe: () => WorkloadRequest, done: (reply: Reply, by: string) => void): void {
    const cluster = this.#cluster
    const { world } = cluster
    const { to, request, timeout_ms } = asMisuse(name, () => {
      const given = describe()
      if (given instanceof Promise) throw new TypeError("it must not be async: it only describes a request")
      checkOptionNames("its request", given, ["url", ...fetchOptionNames])
      return readRequest(world, given.url, given)
    })

    const stream: Stream = exchange(
      (listener) => connect(cluster, to, listener, timeout_ms),
      request,
      (result, attempt) => {
        world.clients.noteResult(result, attempt, request)
        this.#followUps.push(() => stream.close())
        const { host = "", id = "" } = attempt?.hop?.server ?? {}
        const container = world.host(host)?.engine.container(id)
        done(Result.map(result, responseOf), container ? `${replicaOf(container.Name)} on ${host}` : "the stack")
      },
    )
  }
}

/** Calls a function of the workload. Its error is a mistake in the test, and not a finding. */
function asMisuse<A>(name: string, call: () => A): A {
  try {
    return call()
  } catch (cause) {
    throw new CheckMisuse(`${name} of the workload is wrong: ${messageOf(cause)}`, { cause })
  }
}
