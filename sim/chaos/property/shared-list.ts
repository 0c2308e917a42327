import * as Result from "effect/Result"
import { type Answer, outOfSequence } from "../../../core/errors.ts"
import type { Config } from "../../../core/model/secrets-and-configs.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { ClientHistory } from "../raft/history.ts"

const name = "chaos-writes"
const retry_ms = 1_000

const valuesOf = ({ Spec }: Config): ReadonlyArray<number> => JSON.parse(Spec.Labels?.values ?? "[]")

/**
 * The object that a cluster's writers share: a config with a list of numbers in a label. A write reads it and appends
 * a new number with the version that it read, so it is a compare-and-set of the list's last number.
 */
export class SharedList {
  readonly history = new ClientHistory()
  /** The numbers whose write succeeded. */
  readonly acknowledged: Array<number> = []
  readonly #cluster: Cluster
  /** Requests that follow an answer. An answer comes in the middle of an event, where no request can be recorded. */
  readonly #followUps: Array<() => void> = []
  #clients = 0
  #createAt = Number.POSITIVE_INFINITY

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  create(): void {
    this.#cluster.createConfig(name, "x")
  }

  /** Creates the object later, without letting time pass now: the request goes to each leader until it exists. */
  createLater(): void {
    this.#createAt = this.#cluster.now
  }

  #tryToCreate(): void {
    const leader = this.#cluster.leader()
    if (leader === undefined) return
    this.#createAt = this.#cluster.now + retry_ms
    this.#send(leader, { op: "config.create", spec: { Name: name, Labels: {}, Data: btoa("x") } }, (answer) => {
      if (Result.isSuccess(answer) || answer.failure.status === 409) this.#createAt = Number.POSITIVE_INFINITY
    })
  }

  afterEvent(): void {
    if (this.#cluster.now >= this.#createAt) this.#tryToCreate()
    while (this.#followUps.length > 0) this.#followUps.shift()?.()
  }

  /** Reads the list through a manager. `done` gets undefined if the manager answers with an error. */
  read(host: string, done: (values: ReadonlyArray<number> | undefined) => void = () => {}): void {
    this.#read(++this.#clients, host, (config) => done(config && valuesOf(config)))
  }

  write(host: string): void {
    const client = ++this.#clients
    this.#read(client, host, (config) => {
      // An object that was written in the same entry is shown without its version, and cannot be updated yet.
      if (config && config.Version.Index > 0) this.#followUps.push(() => this.#append(client, host, config))
    })
  }

  #read(client: number, host: string, done: (config: Config | undefined) => void): void {
    const place = this.history.call(client, 1, { type: "read" })
    this.#send(host, { op: "config.inspect", name }, (answer) => {
      const config = Result.getOrUndefined(answer) as Config | undefined
      if (config) this.history.end(place, valuesOf(config).at(-1) ?? 0)
      done(config)
    })
  }

  #append(client: number, host: string, config: Config): void {
    const values = valuesOf(config)
    const place = this.history.call(client, 1, { type: "cas", expected: values.at(-1) ?? 0, value: client })
    const spec = { ...config.Spec, Labels: { values: JSON.stringify([...values, client]) } }
    this.#send(host, { op: "config.update", name, version: config.Version.Index, spec }, (answer) => {
      if (Result.isSuccess(answer)) this.acknowledged.push(client)
      // After any other error the outcome is unknown.
      if (Result.isSuccess(answer) || answer.failure.message === outOfSequence.message) {
        this.history.end(place, Result.isSuccess(answer))
      }
    })
  }

  #send(host: string, request: ControlRequest, answer: (answer: Answer<unknown>) => void): void {
    this.#cluster.apply({ type: "request", host, request }, { answer })
  }
}
