// What init scripts would have created or changed, had the simulation run all of them. A client that misses it is told why.
import type { Catalog, SqlFailure } from "./catalog.ts"

const name = String.raw`\s+(?:if not exists\s+|only\s+)?(?:["\x60]?\w+["\x60]?\.)?["'\x60]?([\w-]+)`

/** These also match inside strings, which is where functions and `\gexec` have their statements. */
const written = new RegExp(
  String.raw`\b(?:table|view|database|user|role|into|copy|delete from|(?:insert|update|delete)\s+on|update)${name}`,
  "gi",
)
const read = new RegExp(String.raw`\b(?:from|join)${name}`, "gi")

const namesIn = (text: string, pattern: RegExp): ReadonlyArray<string> =>
  [...text.matchAll(pattern)].map(([, found = ""]) => found.toLowerCase())

export function noteSkipped(catalog: Catalog, sql: string): void {
  catalog.skipped = [...new Set([...(catalog.skipped ?? []), ...namesIn(sql, written)])]
}

const notice = (subject: string): string => `not simulated: what an init script does to ${subject}`

/** A table, database or user is missing. */
const missing = /^(42P01|3D000|28000|28P01|1146|1049|1045)/

/** Adds a notice to an error that a skipped statement may have caused. */
export function withSkipped({ skipped }: Catalog, error: SqlFailure): SqlFailure {
  const subject = /["'](?:\w+\.)?([\w-]+)["']/.exec(error.message)?.[1]?.toLowerCase() ?? ""
  if (!missing.test(error.code) || !skipped?.includes(subject)) return error
  return { ...error, message: `${error.message} (${notice(subject)})` }
}

/** Notices for the tables of a query that may have other rows on a real server. */
export const skippedReads = ({ skipped }: Catalog, sql: string): ReadonlyArray<string> =>
  skipped
    ? namesIn(sql, read)
        .filter((table) => skipped.includes(table))
        .map(notice)
    : []
