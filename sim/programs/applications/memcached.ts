import type { StreamServer } from "../../docker/engine/containers/application.ts"

interface Item {
  readonly flags: string
  readonly data: string
  readonly until: number
}

const item_max = 2 ** 20
/** Bytes of all items. Beyond it, the oldest go. */
const stored_max = 8 * 2 ** 20
/** Longer lifetimes are instants. */
const relative_s_max = 30 * 86_400

/** The items of one memcached, and the commands of its text protocol. */
class Cache {
  readonly #items = new Map<string, Item>()
  #bytes = 0

  execute([name = "", ...args]: ReadonlyArray<string>, data: string, now: number): string {
    const [key = "", flags = "0", life = "0"] = args
    const live = (one: string) => [this.#items.get(one)].find((item) => item && item.until > now)
    const item = live(key)
    switch (name) {
      case "get":
      case "gets":
        return `${args
          .flatMap((one) => {
            const found = live(one)
            return found
              ? `VALUE ${one} ${found.flags} ${found.data.length}${name === "gets" ? " 1" : ""}\r\n${found.data}\r\n`
              : []
          })
          .join("")}END`
      case "set":
      case "add":
      case "replace": {
        if (name === (item ? "add" : "replace")) return "NOT_STORED"
        const seconds = Number(life) || Number.POSITIVE_INFINITY
        this.#put(key, { flags, data, until: seconds * 1_000 + (seconds > relative_s_max ? 0 : now) })
        return "STORED"
      }
      case "incr":
      case "decr": {
        if (item === undefined) return "NOT_FOUND"
        const value = Math.max(0, Number(item.data) + (name === "incr" ? 1 : -1) * Number(args[1]))
        if (Number.isNaN(value)) return "CLIENT_ERROR cannot increment or decrement non-numeric value"
        this.#put(key, { ...item, data: String(value) })
        return String(value)
      }
      case "delete":
        this.#remove(key)
        return item ? "DELETED" : "NOT_FOUND"
      case "flush_all":
        for (const one of this.#items.keys()) this.#remove(one)
        return "OK"
      case "version":
        return "VERSION 1.6.39"
      case "stats":
        return `STAT pid 1\r\nSTAT version 1.6.39\r\nSTAT accepting_conns 1\r\nSTAT curr_items ${this.#items.size}\r\nEND`
      default:
        return "ERROR"
    }
  }

  #put(key: string, item: Item): void {
    this.#remove(key)
    this.#items.set(key, item)
    this.#bytes += sizeOf(key, item)
    for (const oldest of this.#items.keys()) {
      if (this.#bytes <= stored_max) break
      this.#remove(oldest)
    }
  }

  #remove(key: string): void {
    const item = this.#items.get(key)
    if (item) this.#bytes -= sizeOf(key, item)
    this.#items.delete(key)
  }
}

const sizeOf = (key: string, { data }: Item): number => key.length + data.length + 64

export const memcachedServer: StreamServer = (server) => {
  const cache = new Cache()
  return (socket) => {
    let received = ""
    return (data) => {
      received += data
      for (let end = received.indexOf("\n"); end >= 0; end = received.indexOf("\n")) {
        const words = received.slice(0, end).trim().split(/ +/)
        const length = /^(set|add|replace)$/.test(words[0] ?? "") ? Number(words[4]) : undefined
        if (words[0] === "quit" || !((length ?? 0) >= 0 && (length ?? 0) <= item_max)) return socket.close()
        const last = length === undefined ? end : received.indexOf("\n", end + 1 + length)
        if (last < 0) break
        // Unlike Redis, memcached counts lifetimes on the monotonic clock.
        const { now, monotonic = now } = server.host()
        const reply = cache.execute(words, received.slice(end + 1, end + 1 + (length ?? 0)), monotonic)
        received = received.slice(last + 1)
        if (words.at(-1) !== "noreply") socket.send(`${reply}\r\n`)
      }
      if (data === "" || received.length > 2 * item_max) socket.close()
    }
  }
}
