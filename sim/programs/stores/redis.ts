import { createHash } from "../../../core/platform/crypto.ts"
import type { StreamHost } from "../../docker/engine/containers/application.ts"
import type { LockStore, LockStoreHost } from "../../docker/lock-store.ts"
import { ok } from "../applications/redis/commands.ts"
import { type RedisExtension, redisServer } from "../applications/redis/server.ts"
import type { Reply } from "../protocols/resp.ts"
import { redisContents } from "./contents.ts"
import { asContainer, emptyFiles } from "./host.ts"
import { type CallRedis, compileError, runLua } from "./lua.ts"
import { newerSyntaxError } from "./lua-dialect.ts"
import { describeRedisRequest } from "./requests.ts"

type Words = ReadonlyArray<string>

/** Adds scripts to the simulated Redis, and reports what it cannot answer. */
class Scripting implements RedisExtension {
  readonly commands = /^(eval|evalsha|script)$/
  readonly usedDatabases: Set<number>
  readonly #host: LockStoreHost
  /** By their SHA-1. */
  readonly #scripts = new Map<string, string>()

  constructor(host: LockStoreHost, usedDatabases: Set<number>) {
    this.#host = host
    this.usedDatabases = usedDatabases
  }

  refused(error: string): void {
    const [, what, unknown] = /not simulated: (.*)|^ERR unknown command '(.*?)'/.exec(error) ?? []
    // A newer Redis, or a module, may have a command that this one does not know.
    const missing = what ?? unknown?.toUpperCase()
    if (missing !== undefined) this.#host.notSimulated(missing)
  }

  execute(name: string, args: Words, call: CallRedis): Reply {
    if (name === "script") return this.#manage(args)
    const [given = "", count, ...words] = args
    if (count === undefined) return { error: `ERR wrong number of arguments for '${name}' command` }
    if (!/^-?\d+$/.test(count)) return { error: "ERR value is not an integer or out of range" }
    const keys = Number(count)
    if (keys < 0) return { error: "ERR Number of keys can't be negative" }
    if (keys > words.length) return { error: "ERR Number of keys can't be greater than number of args" }

    const hash = name === "eval" ? this.#load(given) : given.toLowerCase()
    if (typeof hash !== "string") return hash
    const script = this.#scripts.get(hash)
    if (script === undefined) return { error: "NOSCRIPT No matching script. Please use EVAL." }
    const { notSimulated } = this.#host
    return runLua(script, { keys: words.slice(0, keys), args: words.slice(keys), call, notSimulated })
  }

  #manage([action = "", ...args]: Words): Reply {
    switch (action.toLowerCase()) {
      case "load":
        return this.#load(args[0] ?? "")
      case "exists":
        return args.map((hash) => Number(this.#scripts.has(hash.toLowerCase())))
      case "flush":
        this.#scripts.clear()
        return ok
      default:
        return { error: `ERR not simulated: SCRIPT ${action}` }
    }
  }

  #load(script: string): Reply {
    // EVAL sends its script each time.
    for (const [hash, known] of this.#scripts) if (known === script) return hash
    if (script.startsWith("#!")) return { error: "ERR not simulated: the flags of a script" }
    const error = compileError(script)
    // The interpreter has the syntax of Lua 5.3, and Redis that of 5.1.
    if (error !== undefined) return { error: `ERR not simulated: this Lua, or it is a syntax error (${error})` }
    const newer = newerSyntaxError(script)
    if (newer !== undefined) return { error: `ERR Error compiling script (new function): ${newer}` }

    const hash = createHash("sha1").update(Buffer.from(script, "latin1")).digest("hex")
    this.#scripts.set(hash, script)
    return hash
  }
}

export function createRedis(): LockStore {
  const files = emptyFiles()
  const used = new Set<number>()
  let container: StreamHost | undefined
  return {
    describeRequest: describeRedisRequest,
    contents: () => (container ? redisContents(container.host(), used) : new Map()),
    start(host) {
      container = asContainer(host, files)
      return redisServer(container, new Scripting(host, used))
    },
  }
}
