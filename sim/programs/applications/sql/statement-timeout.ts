// PostgreSQL's `statement_timeout`. Statements take no time here, so it only ends a wait for a lock.
import { type Relation, type SqlConnection, SqlError, type SqlSession } from "./catalog.ts"
import type { Tokens } from "./tokens.ts"

const units_ms = new Map(Object.entries({ us: 0.001, ms: 1, s: 1_000, min: 60_000, h: 3_600_000, d: 86_400_000 }))

/** The milliseconds of a value such as "500" or "1.5s". Undefined if it is invalid. */
export function parseTimeout(text: string): number | undefined {
  const [, count, unit] = /^ *(\d+(?:\.\d*)?|\.\d+) *([a-z]*) *$/.exec(text) ?? []
  const timeout_ms = Math.round(Number(count) * (units_ms.get(unit || "ms") ?? Number.NaN))
  return timeout_ms < 2 ** 31 ? timeout_ms : undefined
}

/** 0 is none. */
export const timeoutOf = ({ transaction, backend }: SqlConnection): number =>
  transaction?.timeout?.current_ms ?? backend?.timeout_ms ?? 0

const forms = ["set", "set session", "set local", "reset"].map((verb) => `${verb} statement_timeout`)

function readValue(tokens: Tokens): number {
  const text = `${tokens.take("-") ?? ""}${tokens.next?.value}`
  tokens.skip()
  const timeout_ms = parseTimeout(text)
  if (timeout_ms === undefined) throw new SqlError("badSetting", "statement_timeout", text)
  return timeout_ms
}

/** Executes a SET or RESET of the timeout. Undefined for any other statement, and for clients without a socket. */
export function changeTimeout(tokens: Tokens, { connection }: SqlSession): Relation | undefined {
  const { backend, transaction } = connection
  if (!backend || !transaction) return undefined
  const form = tokens.take(...forms)
  if (form === undefined) return undefined

  const isReset = form.startsWith("reset")
  if (!isReset && !tokens.take("=", "to")) throw tokens.error()
  const current_ms = isReset || tokens.take("default") ? backend.defaultTimeout_ms : readValue(tokens)
  if (tokens.next) throw tokens.error()

  const kept_ms = form.startsWith("set local") ? transaction.timeout?.kept_ms : current_ms
  transaction.timeout = { current_ms, kept_ms }
  return { tag: isReset ? "RESET" : "SET", columns: [], rows: [] }
}
