import { setTimeout as delay } from "node:timers/promises"
import { reportUnless } from "../../core/unexpected.ts"
import * as api from "../api/index.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import { ConnectionError, ResponseError } from "../errors.ts"
import type { Managers } from "./managers.ts"

/**
 * After a read has taken this long, the client searches for a better manager. If its own is only slow, it keeps
 * waiting.
 */
const slowRead_ms = 1_000
/**
 * The equivalent of `slowRead_ms` for a write. It is longer, because giving up on a write leaves its outcome unknown.
 */
const slowWrite_ms = 3_000
/** How many managers a request tries. A swarm rarely has more than seven. */
const attempts_max = 7

/** The routes that control a simulation. Any of its hosts answers them, even a crashed one. */
const simulationRoute = /^\/drydock\/(machines|network\/(cut|heal)|time|sim)(\/|$)/

/** Whether another manager might not have this error. Docker has status 500 for a lost quorum. */
const mayBeManagersFault = (error: unknown): boolean =>
  error instanceof ConnectionError || (error instanceof ResponseError && error.status >= 500 && error.status !== 501)

type Send<A> = (engine: Engine, options: RequestOptions) => Promise<A>

/**
 * A cluster's managers as one engine, for requests that any of them can serve. Reads move on from a host that is down,
 * hangs, has no quorum or is no manager. A write is sent once: if it fails, the next request goes to another manager.
 * `machines` gets the requests that crash and start hosts, if the managers do not serve those.
 */
export function failoverEngine(managers: Managers, machines?: Engine): Engine {
  const requests = new Requests(managers, machines)
  return {
    named: managers.client(managers.named[0]),
    get host() {
      return managers.host
    },
    get apiVersion() {
      return managers.client().apiVersion
    },
    get clockOffset_ms() {
      return managers.client().clockOffset_ms ?? 0
    },
    get: <A>(path: string, options?: RequestOptions) =>
      // The caller declares the type of the response, as with every engine.
      path === "/info"
        ? (requests.info(options) as Promise<A>)
        : requests.read((to, all): Promise<A> => to.get(path, all), path, options),
    head: (path, options) => requests.read((to, all) => to.head(path, all), path, options),
    post: (path, options) => requests.write((to, all) => to.post(path, all), path, options),
    put: (path, options) => requests.write((to, all) => to.put(path, all), path, options),
    delete: (path, options) => requests.write((to, all) => to.delete(path, all), path, options),
    hijack: (path, options) => requests.write((to, all) => to.hijack(path, all), path, options),
    // Another manager cannot continue a stream, so one that breaks fails.
    async *stream(path, options) {
      await requests.check(options).catch((error: unknown) => {
        if (!options.signal.aborted) throw error
      })
      yield* managers.client().stream(path, options)
    },
  }
}

class Requests {
  readonly #managers: Managers
  readonly #machines: Engine | undefined
  /** The manager that answered the last request. */
  #answering: string | undefined

  constructor(managers: Managers, machines: Engine | undefined) {
    this.#machines = machines
    this.#managers = managers
  }

  /** GET /info from a manager that serves requests. Workers and managers without a quorum answer it too. */
  info(options: RequestOptions = {}): Promise<api.Info> {
    return this.#repeat(api.getInfo, options, (host, info) => this.#managers.judge(host, info) === "serves")
  }

  async read<A>(send: Send<A>, path: string, options: RequestOptions = {}): Promise<A> {
    if (simulationRoute.test(path)) return send(this.#machines ?? this.#managers.client(), options)
    // With several addresses, check the manager first. That also learns which cluster the other addresses must belong
    // to. A status request skips the check, because it needs no quorum.
    if (this.#managers.named.length > 1 && path !== "/drydock/status") await this.check(options)
    return this.#repeat(send, options, () => true)
  }

  async write<A>(send: Send<A>, path: string, options: RequestOptions = {}): Promise<A> {
    if (simulationRoute.test(path)) return send(this.#machines ?? this.#managers.client(), options)
    await this.check(options)
    return this.#attempt(send, options, slowWrite_ms)
  }

  /** Finds a manager that answers, before a request that cannot be repeated. */
  async check({ signal }: RequestOptions): Promise<void> {
    if (this.#answering === this.#managers.host || !this.#managers.mayHaveOthers) return
    await this.info(signal && { signal }).catch((error: unknown) => {
      // A proxy may forbid /info and allow the request itself.
      if (!(error instanceof ResponseError)) throw error
    })
  }

  async #repeat<A>(send: Send<A>, options: RequestOptions, isGood: (host: string, answer: A) => boolean): Promise<A> {
    const managers = this.#managers
    for (let attempt = 1; ; attempt++) {
      const { host } = managers
      const movesOn = async (): Promise<boolean> => {
        if (attempt === attempts_max) return false
        if (managers.host === host) await managers.search(options.signal)
        return managers.host !== host && !options.signal?.aborted
      }
      try {
        const answer = await this.#attempt(send, options, slowRead_ms)
        if (isGood(host, answer) || !(await movesOn())) return answer
      } catch (error) {
        if (!mayBeManagersFault(error)) throw error
        if (await movesOn()) continue
        const others = managers.named.filter((other) => other !== host).join(", ")
        if (others === "" || !(error instanceof ConnectionError) || options.signal?.aborted) throw error
        const { fact } = error
        throw new ConnectionError(fact, `${error.message.slice(fact.length)}\nNo other manager took over: ${others}`)
      }
    }
  }

  /** Sends a request to the manager in use, and abandons it if another manager has to take over. */
  async #attempt<A>(send: Send<A>, options: RequestOptions, slow_ms: number): Promise<A> {
    const managers = this.#managers
    const { host } = managers
    if (!managers.mayHaveOthers) return send(managers.client(), options)
    const settled = new AbortController()
    const abandoned = new AbortController()
    const watch = async (): Promise<void> => {
      while (managers.host === host) {
        await delay(slow_ms, undefined, { signal: settled.signal })
        if (managers.host === host) await managers.search(settled.signal)
      }
      if (!settled.signal.aborted) abandoned.abort()
    }
    // The delay rejects when the request has settled.
    watch().catch((error) => settled.signal.aborted || reportUnless("cannot watch the manager", error))
    try {
      const signal = options.signal ? AbortSignal.any([options.signal, abandoned.signal]) : abandoned.signal
      const answer = await send(managers.client(), { ...options, signal })
      this.#answering = host
      return answer
    } catch (error) {
      if (mayBeManagersFault(error)) this.#answering = undefined
      throw abandoned.signal.aborted
        ? new ConnectionError(`${host} stopped answering: it is not known whether the request took effect`)
        : error
    } finally {
      settled.abort()
    }
  }
}
