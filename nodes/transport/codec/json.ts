import * as Result from "effect/Result"
import type { ApiError } from "../../../core/errors.ts"
import type { Envelope, RequestOutcome } from "../../protocol/envelope.ts"
import { agentMessage, isDiskReport } from "./agent-message.ts"
import { decodeFetch } from "./fetch.ts"
import { decodeRedirect, isAddress } from "./redirect.ts"

type JsonEnvelope = Exclude<Envelope, { readonly kind: "raft" | "fetched" }>

/** An envelope as JSON. */
export function toJson(envelope: JsonEnvelope): unknown {
  switch (envelope.kind) {
    case "forward":
      return { id: envelope.id, request: envelope.request }
    case "forwarded":
      return { id: envelope.id, outcome: outcomeToJson(envelope.outcome) }
    case "join":
      return { member: envelope.member, addr: envelope.addr }
    case "disk":
      return { disk: envelope.disk }
    case "redirect":
      return envelope.redirect
    case "fetch":
      return envelope.request
    case "agent":
    case "dispatch":
    case "logs":
      return envelope.message
  }
}

/**
 * Inverse of toJson(); undefined for an invalid envelope. Messages from managers are trusted beyond their outer shape,
 * those from workers are validated completely.
 */
export function fromJson(kind: JsonEnvelope["kind"], json: unknown): JsonEnvelope | undefined {
  if (!isRecord(json)) return undefined
  switch (kind) {
    case "forward":
      if (typeof json.id !== "string" || !isRecord(json.request) || typeof json.request.op !== "string")
        return undefined
      return { kind, id: json.id, request: trusted(json.request) }
    case "forwarded": {
      const outcome = outcomeFromJson(json.outcome)
      return typeof json.id === "string" && outcome ? { kind, id: json.id, outcome } : undefined
    }
    case "agent": {
      const message = agentMessage(json)
      return message && { kind, message }
    }
    case "dispatch":
      return typeof json.type === "string" ? { kind, message: trusted(json) } : undefined
    case "join":
      return typeof json.member === "number" && isAddress(json.addr)
        ? { kind, member: json.member, addr: json.addr }
        : undefined
    case "disk":
      return json.disk === undefined || isDiskReport(json.disk) ? { kind, disk: json.disk } : undefined
    case "fetch": {
      const request = decodeFetch(json)
      return request && { kind, request }
    }
    case "redirect": {
      const redirect = decodeRedirect(json)
      return redirect && { kind, redirect }
    }
    case "logs":
      return typeof json.type === "string" ? { kind, message: trusted(json) } : undefined
  }
}

function outcomeToJson(outcome: RequestOutcome): unknown {
  if (outcome.type === "undone") return { undone: true }
  return Result.isSuccess(outcome.answer) ? { value: outcome.answer.success } : { error: outcome.answer.failure }
}

function outcomeFromJson(json: unknown): RequestOutcome | undefined {
  if (!isRecord(json)) return undefined
  if (json.undone === true) return { type: "undone" }
  const { error } = json
  if (error === undefined) return { type: "answered", answer: Result.succeed(json.value) }
  if (!isRecord(error) || typeof error.status !== "number" || typeof error.message !== "string") return undefined
  return { type: "answered", answer: Result.fail(trusted<ApiError>(error)) }
}

const isRecord = (json: unknown): json is Readonly<Record<string, unknown>> =>
  typeof json === "object" && json !== null && !Array.isArray(json)

/** Content from another manager, authenticated by its certificate. */
const trusted = <Shape>(json: Readonly<Record<string, unknown>>): Shape => json as Shape
