import { type Application, text } from "../application.ts"
import type { Document } from "./bson.ts"
import { readStore, writeStore } from "./store.ts"

/** It has a blank, so that no HTTP request has it. */
export const mongoMethod = "MONGO SHELL"

/** Arguments that are literals of JavaScript, without operators such as $gt. Undefined: they are more. */
function argumentsOf(source: string): ReadonlyArray<Document> | undefined {
  const json = source.replace(
    /"(?:[^"\\]|\\.)*"|'([^']*)'|(\w+)(?=\s*:)/g,
    (whole, quoted, key) => JSON.stringify(quoted ?? key) ?? whole,
  )
  try {
    return json.includes('"$') ? undefined : JSON.parse(`[${json}]`).flat().map(Object)
  } catch {
    return undefined
  }
}

function shown(value: unknown): string {
  if (Array.isArray(value)) return `[ ${value.map(shown).join(", ")} ]`
  if (typeof value !== "object" || value === null) return typeof value === "string" ? `'${value}'` : String(value)
  if ("$oid" in value) return `ObjectId('${value.$oid}')`
  if ("$date" in value) return `ISODate('${new Date(Number(value.$date)).toJSON()}')`
  return `{ ${Object.entries(value)
    .map(([key, one]) => `${key}: ${shown(one)}`)
    .join(", ")} }`
}

/** MongoDB for its shell: documents are inserted, and found, counted or deleted by equal fields. 501: the command is beyond that. */
export const mongo: Application = ({ method, path: database, body: command = "" }, { files, now }) => {
  if (method !== mongoMethod)
    return text("It looks like you are trying to access MongoDB over HTTP on the native driver port.\n")
  const all = readStore(files)
  const own = all.filter((one) => one.database === database)
  const names = (list: ReadonlyArray<string>) => text([...new Set(list)].sort().join("\n"))
  if (/^show (dbs|databases)$/.test(command))
    return names(["admin", "config", "local", ...all.map((one) => one.database)])
  if (command === "show collections")
    return names(own.map((one) => one.collection).filter((name) => !name.startsWith("system.")))
  const [, collection = "", verb, source = ""] =
    /^db\.(\w+)\.(\w+)\((.*?)\)(?:\.(?:pretty|toArray)\(\))?$/s.exec(command) ?? []
  const args = argumentsOf(source)
  const filter = Object.entries(args?.[0] ?? {})
  const found = own.filter(
    (one) => one.collection === collection && filter.every(([key, value]) => shown(one.document[key]) === shown(value)),
  )
  switch (args && verb) {
    case "insert":
    case "insertOne":
    case "insertMany": {
      const idOf = (at: number) =>
        Math.floor(now).toString(16).padEnd(16, "0") + (all.length + at).toString(16).padStart(8, "0")
      writeStore(files, [
        ...all,
        ...(args ?? []).map((one, at) => ({ database, collection, document: { _id: { $oid: idOf(at) }, ...one } })),
      ])
      return text("{ acknowledged: true }")
    }
    case "find":
      return text(found.length > 0 ? shown(found.map(({ document }) => document)) : "")
    case "findOne":
      return text(shown(found[0]?.document ?? null))
    case "count":
    case "countDocuments":
      return text(String(found.length))
    case "deleteOne":
    case "deleteMany": {
      const gone = new Set(verb === "deleteOne" ? found.slice(0, 1) : found)
      writeStore(
        files,
        all.filter((one) => !gone.has(one)),
      )
      return text(shown({ acknowledged: true, deletedCount: gone.size }))
    }
    default:
      return text("", 501)
  }
}
