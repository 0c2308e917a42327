import { type Application, keep, recall, text } from "../../docker/engine/containers/application.ts"

type Values = Readonly<Record<string, string | ReadonlyArray<string>>>

const items_max = 10_000

const valuesOf = (value: unknown): Values => (typeof value === "object" && value !== null ? (value as Values) : {})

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
