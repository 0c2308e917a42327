// Decides whether a real PostgreSQL would refuse a text for its syntax.
import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { wasm } from "../../runtimes/wasm/coroutine.ts"
import { createPostgresParser, type ParseError } from "./postgres-parser.ts"

export type Syntax = { readonly state: "valid" | "unchecked" } | ({ readonly state: "invalid" } & ParseError)

/** `message`: as the server gets it. `script`: a file for psql. `statement`: a part of one, where the simulation has split it. */
export type SqlSource = "message" | "script" | "statement"

/** A longer text may not fit into the parser's memory. */
const length_max = 500_000

/** The grammar is that of PostgreSQL 18. Servers before these versions accept more. */
const refusedSince: ReadonlyArray<readonly [version: number, textOrError: RegExp]> = [
  [12, /\bwith\s+oids\b/i],
  [14, /[\w)]\s*!(?![=~])/],
  [15, /^trailing junk/],
  [16, /\bsystem_user\b/i],
  [17, /\bjson(_(array|object)(agg)?|_exists|_query|_scalar|_serialize|_table|_value)?\s*\(/i],
]

let parser: ReturnType<typeof createPostgresParser> | undefined

/** `version`: what the server's `version()` returns. */
export function checkSyntax(sql: string, source: SqlSource, version: string): Syntax {
  if (sql.trim() === "") return { state: "valid" }
  if (sql.length > length_max) return { state: "unchecked" }
  // Whether a server takes other bytes than UTF-8 depends on its encoding, and on the client's.
  if (/[\x80-\xff]/.test(sql) && bytesOf(textOf(sql)) !== sql) return { state: "unchecked" }

  let error: ParseError | undefined
  try {
    parser ??= createPostgresParser()
    error = parser(sql)
  } catch (thrown) {
    if (!(thrown instanceof wasm.RuntimeError || thrown instanceof RangeError)) throw thrown
    parser = undefined
    return { state: "unchecked" }
  }

  if (error === undefined) return { state: "valid" }
  return mayBeValid(sql, error, source, version) ? { state: "unchecked" } : { state: "invalid", ...error }
}

function mayBeValid(sql: string, { message, offset }: ParseError, source: SqlSource, version: string): boolean {
  const major = Number(/\d+/.exec(version)?.[0])
  if (refusedSince.some(([since, old]) => major < since && (old.test(sql) || old.test(message)))) return true
  if (/^(out of memory|stack depth)/.test(message)) return true
  if (source === "message") return false

  // psql handles its commands, its variables and the rows of a COPY before the server sees them.
  if (sql[offset] === "\\" || sql[offset] === ":") return true
  if (/\bfrom\s+stdin\b|standard_conforming_strings\W+(to\W+)?off/i.test(sql.slice(0, offset))) return true
  return source === "statement" && /^unterminated|at end of input$/.test(message)
}
