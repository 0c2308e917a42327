import { type Application, type StreamHost, text } from "../../../docker/engine/containers/application.ts"
import type { ClientSocket, LockServer } from "../../../docker/lock-store.ts"
import { formatResp, parseResp, type Reply } from "../../protocols/resp.ts"
import { commandError, ok, redisCommand } from "./commands.ts"
import { databases } from "./persistence.ts"
import { formatResp3 } from "./resp3.ts"
import { settingOf } from "./settings.ts"

type Words = ReadonlyArray<string>

/** What the Redis of an election has beyond that of a container. It also accepts any password. */
export interface RedisExtension {
  readonly commands: RegExp
  /** The server adds each database in which a key changes. */
  readonly usedDatabases: Set<number>
  /** `call` runs a command for a script. */
  execute(name: string, args: Words, call: (words: Words) => Reply): Reply
  /** Sees every error reply. */
  refused(error: string): void
}

/** Bytes of commands that wait for their end or their turn. */
const received_max = 16 * 2 ** 20

const usualSettings: ReadonlyMap<string, string> = new Map(
  Object.entries({ maxmemory: "0", "maxmemory-policy": "noeviction", appendonly: "no", dir: "/data", databases: "16" }),
)

/** One connection to a Redis: its database, password, transaction, subscriptions and blocking pop. */
class RedisClient {
  readonly #socket: ClientSocket
  readonly #server: StreamHost
  readonly #clients: Set<RedisClient>
  readonly #channels = new Set<string>()
  readonly #extension: RedisExtension | undefined
  /** For each watched "database key", whether it has changed. */
  readonly #watched = new Map<string, boolean>()
  #received = ""
  #database = 0
  #isAdmitted = false
  #protocol = 2
  #queued: Array<Words> | undefined
  #isAborted = false
  #blocked: { readonly pop: string; readonly keys: Words } | undefined

  constructor(socket: ClientSocket, server: StreamHost, clients: Set<RedisClient>, extension?: RedisExtension) {
    this.#extension = extension
    this.#socket = socket
    this.#server = server
    this.#clients = clients.add(this)
  }

  take(data: string): void {
    this.#received += data
    // Redis hangs up on HTTP.
    const isHttp = /^[A-Z]+ \S+ HTTP\//.test(this.#received)
    if (data === "" || isHttp || this.#received.length > received_max) {
      this.#clients.delete(this)
      this.#socket.close()
      return
    }
    this.#proceed()
    for (const client of this.#clients) client.#tryPop()
  }

  #proceed(): void {
    while (this.#blocked === undefined) {
      const [words, end] = parseResp(this.#received) ?? []
      if (end === undefined) return
      this.#received = this.#received.slice(end)
      const command = Array.isArray(words) ? words.map(String) : []
      if (command.length > 0) this.#send(this.#execute(command), this.#queued ? [] : command)
    }
  }

  #send(reply: Reply | undefined, command?: Words): void {
    this.#report(reply)
    if (reply !== undefined) this.#socket.send(this.#protocol === 3 ? formatResp3(reply, command) : formatResp(reply))
  }

  #report(reply: Reply | undefined): void {
    if (typeof reply === "object" && reply !== null && "error" in reply) this.#extension?.refused(reply.error)
  }

  #run(words: Words): Reply {
    return redisCommand(words, this.#server.host(), this.#database, (database, key) => {
      this.#extension?.usedDatabases.add(database)
      const name = `${database} ${key}`
      for (const client of this.#clients) if (client.#watched.has(name)) client.#watched.set(name, true)
    })
  }

  /** Any command removes them. */
  #removeExpiredKeys(): void {
    this.#run(["ping"])
  }

  #watch(keys: Words): Reply {
    if (this.#queued) return { error: "ERR WATCH inside MULTI is not allowed" }
    this.#removeExpiredKeys()
    for (const name of keys.map((key) => `${this.#database} ${key}`)) {
      if (!this.#watched.has(name)) this.#watched.set(name, false)
    }
    return ok
  }

  /** Returns whether a watched key has changed. */
  #unwatch(): boolean {
    if (this.#watched.size > 0) this.#removeExpiredKeys()
    const hasChanged = [...this.#watched.values()].includes(true)
    this.#watched.clear()
    return hasChanged
  }

  #runScript(extension: RedisExtension, name: string, args: Words): Reply {
    const database = this.#database
    const result = extension.execute(name, args, (words) => {
      const reply = /^(select|publish)$/i.test(words[0] ?? "") ? this.#execute(words) : this.#run(words)
      this.#report(reply)
      return reply ?? null
    })
    // A script's SELECT ends with the script.
    this.#database = database
    return result
  }

  /** Undefined: it has sent its replies itself, or will. */
  #execute(words: Words): Reply | undefined {
    const [given = "", ...args] = words
    const [name, first = ""] = [given.toLowerCase(), ...args]
    const password = settingOf(this.#server, "requirepass")
    if (name === "auth") return this.#authenticate(password, args.at(-1))
    if (name === "hello") return this.#hello(password, args)
    if (password && !this.#isAdmitted) return { error: "NOAUTH Authentication required." }
    if (name === "watch") return this.#watch(args)

    const queued = this.#queued
    if (name === "exec" || name === "discard") {
      this.#queued = undefined
      if (queued === undefined) return { error: `ERR ${name.toUpperCase()} without MULTI` }
      const hasConflict = this.#unwatch()
      if (name === "discard") return ok
      if (this.#isAborted) return { error: "EXECABORT Transaction discarded because of previous errors." }
      if (hasConflict) return null
      const replies = queued.map((command) => [this.#execute(command) ?? null, command] as const)
      this.#socket.send(`*${replies.length}\r\n`)
      for (const [reply, one] of replies) this.#send(reply, one)
      return undefined
    }

    const extension = this.#extension?.commands.test(name) ? this.#extension : undefined
    const error =
      queued && !extension && !/^(unwatch|select|config|publish|b[lr]pop)$/.test(name) && commandError(words)
    this.#isAborted = Boolean(queued && (this.#isAborted || error))
    if (error) return { error }
    if (queued?.push(words)) return { status: "QUEUED" }
    if (extension) return this.#runScript(extension, name, args)

    switch (name) {
      case "unwatch":
        this.#unwatch()
        return ok
      case "multi":
        this.#queued = []
        return ok
      case "select":
        if (!/^\d+$/.test(first) || Number(first) >= databases) return { error: "ERR DB index is out of range" }
        this.#database = Number(first)
        return ok
      case "config":
        if (first.toLowerCase() !== "get") return { error: `ERR not simulated: CONFIG ${first}` }
        if (args.slice(1).some((key) => (settingOf(this.#server, key) ?? usualSettings.get(key)) === undefined))
          return { error: `ERR not simulated: the setting ${args.slice(1).join(" ")}` }
        return args.slice(1).flatMap((key) => {
          const value = settingOf(this.#server, key) ?? usualSettings.get(key)
          return value === undefined ? [] : [key, value]
        })
      case "quit":
        this.#send(ok, words)
        this.#socket.close()
        return undefined
      case "subscribe":
      case "unsubscribe":
        for (const channel of args.length > 0 ? args : [...this.#channels]) {
          if (/^__key(space|event)@/.test(channel)) this.#extension?.refused("not simulated: keyspace notifications")
          this.#channels[name === "subscribe" ? "add" : "delete"](channel)
          this.#send([name, channel, this.#channels.size])
        }
        return undefined
      case "publish": {
        const subscribers = [...this.#clients].filter((client) => client.#channels.has(first))
        for (const client of subscribers) client.#send(["message", first, args[1] ?? ""])
        return subscribers.length
      }
      case "blpop":
      case "brpop": {
        const blocked = { pop: name.slice(1), keys: args.slice(0, -1) }
        const timeout_ms = Math.ceil(Number(args.at(-1)) * 1_000)
        this.#blocked = blocked
        if (timeout_ms > 0) this.#server.after(timeout_ms, () => this.#blocked === blocked && this.#unblock(null))
        return undefined
      }
      default:
        return this.#run(words)
    }
  }

  #hello(password: string | undefined, [version = String(this.#protocol), ...options]: Words): Reply {
    if (version !== "2" && version !== "3") return { error: "NOPROTO unsupported protocol version" }
    const at = options.findIndex((word) => word.toLowerCase() === "auth")
    const admission = password && at >= 0 ? this.#authenticate(password, options[at + 2]) : ok
    if (admission !== ok) return admission
    if (password && !this.#isAdmitted)
      return { error: "NOAUTH HELLO must be called with the client already authenticated" }
    this.#protocol = Number(version)
    const about = { server: "redis", version: "7.4.0", proto: this.#protocol, id: this.#clients.size }
    return Object.entries({ ...about, mode: "standalone", role: "master", modules: [] }).flat()
  }

  #authenticate(password: string | undefined, given: string | undefined): Reply {
    if (this.#extension) return ok
    if (!password) return { error: "ERR AUTH <password> called without any password configured for the default user." }
    this.#isAdmitted ||= given === password
    return given === password ? ok : { error: "WRONGPASS invalid username-password pair or user is disabled." }
  }

  #tryPop(): void {
    const { pop = "", keys = [] } = this.#blocked ?? {}
    for (const key of keys) {
      const value = this.#run([pop, key])
      if (value === null) continue
      this.#unblock(typeof value === "string" ? [key, value] : value)
      return
    }
  }

  #unblock(reply: Reply): void {
    this.#blocked = undefined
    this.#send(reply, [])
    this.#proceed()
    this.#tryPop()
  }
}

/** Redis on a socket, for client libraries. */
export function redisServer(server: StreamHost, extension?: RedisExtension): LockServer {
  const clients = new Set<RedisClient>()
  return (socket) => {
    const client = new RedisClient(socket, server, clients, extension)
    return (data) => client.take(data)
  }
}

/** Redis for other applications: a command with a key and one value. The answer is a line for each value; 404 stands for nil. */
export const redis: Application = ({ method, path: key, body }, host) => {
  const rest = /^lrange$/i.test(method) ? (body || "0 -1").split(" ") : body ? [body] : []
  const reply = redisCommand([method, ...(key ? [key] : []), ...rest], host)
  if (reply === null) return text("", 404)
  if (typeof reply !== "object") return text(String(reply))
  return "error" in reply ? text(reply.error, 400) : text("status" in reply ? reply.status : reply.join("\n"))
}
