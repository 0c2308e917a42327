import dns from "dns-packet"
import { exchange, type OutsideQuestion } from "./exchange.ts"
import { resolvedStub } from "./host-resolver.ts"

export interface OutsideOptions {
  readonly port?: number
  /** How long a server has before the next one is asked, too. */
  readonly timeout_ms?: number
  /** When an answer comes too late: engines wait for 4 s, and clients for 5. */
  readonly deadline_ms?: number
}

/** As many as resolv.conf(5) takes, and as engines ask. */
const servers_max = 3
/** How often one that is silent is asked all the same. */
const retry_ms = 5_000

/**
 * Queries upstream servers in order, and moves on after a failure, a refusal or a timeout. The first answer wins. A
 * silent server is tried last until it responds again.
 *
 * The servers after systemd-resolved are only its stand-ins, and would deny the names of a VPN. So it is not passed
 * over because one name is slow, but only if it does not resolve "localhost" either.
 */
export class OutsideServers {
  readonly #port: number
  readonly #timeout_ms: number
  readonly #deadline_ms: number
  /** Servers that are silent, and when to ask them again. */
  readonly #silent = new Map<string, number>()

  constructor({ port = 53, timeout_ms = 1_000, deadline_ms = 3_500 }: OutsideOptions = {}) {
    this.#port = port
    this.#timeout_ms = timeout_ms
    this.#deadline_ms = deadline_ms
  }

  /** The first answer; undefined when no server has one. */
  ask(servers: ReadonlyArray<string>, question: OutsideQuestion): Promise<Buffer | undefined> {
    const count = servers.includes(resolvedStub) ? servers_max + 1 : servers_max
    const { silent, due, heard } = this.#sorted(servers.slice(0, count))
    const deadline = performance.now() + this.#deadline_ms
    const queue = [...heard, ...silent]
    /** Those that may still answer. */
    const hopeful = new Set([...queue, ...due])
    return new Promise((resolve) => {
      let isOver = false
      /** Whose turn it is, and until when. */
      let current: string | undefined
      let turn: NodeJS.Timeout | undefined
      const end = (reply?: Buffer): void => {
        isOver = true
        clearTimeout(late)
        clearTimeout(turn)
        resolve(reply)
      }
      const late = setTimeout(end, this.#deadline_ms)
      const next = (): void => {
        clearTimeout(turn)
        if (hopeful.size === 0) {
          end()
          return
        }
        // Questions and answers are lost at times: after the last server, the first is asked again.
        if (queue.length === 0) queue.push(...hopeful)
        const server = queue.shift() ?? ""
        current = server
        turn = setTimeout(async () => {
          if (server === resolvedStub && (await this.#stubResponds())) return
          if (isOver || server !== current) return
          this.#silent.set(server, performance.now() + retry_ms)
          next()
        }, this.#timeout_ms)
        void start(server)
      }
      const start = async (server: string): Promise<void> => {
        const reply = await exchange({ host: server, port: this.#port }, question, deadline - performance.now())
        // Also when another one was faster: it is back.
        if (reply !== "silent") this.#silent.delete(server)
        if (isOver) return
        if (reply === "failed") hopeful.delete(server)
        if (Buffer.isBuffer(reply)) end(reply)
        else if (server === current || hopeful.size === 0) next()
      }
      for (const server of due) {
        this.#silent.set(server, performance.now() + retry_ms)
        void start(server)
      }
      next()
    })
  }

  async #stubResponds(): Promise<boolean> {
    const message = dns.encode({ flags: dns.RECURSION_DESIRED, questions: [{ type: "A", name: "localhost" }] })
    const stub = { host: resolvedStub, port: this.#port }
    return Buffer.isBuffer(await exchange(stub, { message, isStream: false }, this.#timeout_ms / 2))
  }

  #sorted(servers: ReadonlyArray<string>) {
    const now = performance.now()
    const heard = servers.filter((server) => !this.#silent.has(server))
    const due = servers.filter((server) => (this.#silent.get(server) ?? now + 1) <= now)
    return { heard, due, silent: servers.filter((server) => !heard.includes(server) && !due.includes(server)) }
  }
}
