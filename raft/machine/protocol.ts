import type { MemberId } from "../types.ts"
import type { Call, CallResult } from "./perform.ts"

/* What a client asks a member. Questions and replies may be lost or late, but a link never repeats one. */

export type Question =
  | { readonly type: "open" }
  | { readonly type: "command"; readonly session: string; readonly number: number; readonly call: Call }
  | { readonly type: "query"; readonly call: Call }

export type Reply =
  | { readonly type: "opened"; readonly session: string }
  | { readonly type: "result"; readonly result: CallResult }
  /** This attempt had no effect. `leader` is the member to try next, 0 if unknown. */
  | { readonly type: "refused"; readonly leader: MemberId }
  /** The member cannot tell whether this attempt had an effect. */
  | { readonly type: "undecided"; readonly leader: MemberId }
  /** This attempt had no effect, as the session is gone. */
  | { readonly type: "expired" }
  /** This attempt had no effect, and another one would have none either. */
  | { readonly type: "invalid"; readonly reason: string }

/** One attempt at a question. It has an `id` of its own, which its answer repeats. */
export type Request = Question & { readonly id: number }
export type Answer = Reply & { readonly id: number }

/** Parses and checks a request, so that nothing unchecked reaches the log. Returns undefined if the text is not one. */
export function parseRequest(text: string): Request | undefined {
  const { id, type, session, number, call } = parseObject(text)
  if (typeof id !== "number") return undefined
  if (type === "open") return { id, type }
  if (!isCall(call)) return undefined
  if (type === "query") return { id, type, call }
  const isNumbered = typeof session === "string" && typeof number === "number" && Number.isSafeInteger(number)
  return type === "command" && isNumbered && number > 0 ? { id, type, session, number, call } : undefined
}

/** Parses an answer. Returns undefined if the text is not one. */
export function parseAnswer(text: string): Answer | undefined {
  const parsed = parseObject(text)
  return typeof parsed.id === "number" && typeof parsed.type === "string" ? (parsed as Answer) : undefined
}

const isCall = (value: unknown): value is Call => Array.isArray(value) && typeof value[0] === "string"

function parseObject(text: string): Record<string, unknown> {
  try {
    return JSON.parse(text) ?? {}
  } catch {
    return {}
  }
}
