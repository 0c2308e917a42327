import { type Application, keep, recall, text } from "./application.ts"

type Values = Readonly<Record<string, string | ReadonlyArray<string>>>

const dump = "/data/dump.json"
const items_max = 10_000

const valuesOf = (value: unknown): Values => (typeof value === "object" && value !== null ? (value as Values) : {})

/** Redis, as far as examples use it. The answer of a command is a line for each of its values; 404 stands for nil. */
export const redis: Application = ({ method, path: key, body = "" }, { files }) => {
  const values = valuesOf(recall(files, dump))
  const value = Object.hasOwn(values, key) ? values[key] : undefined
  const list = Array.isArray(value) ? value : []
  const set = (next: string | ReadonlyArray<string> | undefined): void => {
    const { [key]: _, ...others } = values
    keep(files, dump, next === undefined || next.length === 0 ? others : { ...others, [key]: next })
  }
  switch (method.toUpperCase()) {
    case "PING":
      return text("PONG")
    case "GET":
      return typeof value === "string" ? text(value) : text("", 404)
    case "SET":
      set(body)
      return text("OK")
    case "DEL":
      set(undefined)
      return text(value === undefined ? "0" : "1")
    case "INCR": {
      const next = String((Number(value ?? 0) || 0) + 1)
      set(next)
      return text(next)
    }
    case "RPUSH":
      if (list.length >= items_max) return text("OOM command not allowed when used memory > 'maxmemory'.", 500)
      set([...list, body])
      return text(String(list.length + 1))
    case "LPOP":
      if (list.length === 0) return text("", 404)
      set(list.slice(1))
      return text(String(list[0]))
    case "LLEN":
      return text(String(list.length))
    case "LRANGE":
      return text(list.join("\n"))
    case "KEYS":
      return text(Object.keys(values).join("\n"))
    default:
      return text(`ERR unknown command '${method}'`, 400)
  }
}

const votes = "/var/lib/postgresql/data/votes.json"

/** Postgres, as far as the voting app uses it: one table with the vote of each voter. */
export const postgres: Application = ({ method, path: voter, body = "" }, { files }) => {
  const table = valuesOf(recall(files, votes))
  if (method === "SELECT") return text(JSON.stringify(table))
  if (method !== "UPSERT") return text("", 400)
  if (Object.keys(table).length >= items_max) return text("could not extend file: No space left on device", 500)
  keep(files, votes, { ...table, [voter]: body })
  return text("1")
}
