import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { schemaOf } from "../../core/go/json/schema.ts"
import { hours } from "../../core/instant.ts"
import { ClusterSpec } from "../../core/model/cluster.ts"
import { NetworkCreate } from "../../core/model/network.ts"
import { NodeSpec } from "../../core/model/node.ts"
import { ConfigSpec, SecretSpec } from "../../core/model/secrets-and-configs.ts"
import { ServiceSpec } from "../../core/model/service.ts"
import { hostsIn, type Input, inputOf } from "../world/input.ts"
import { isCount, isHostName, optionsOf } from "./check-options.ts"
import type { Checkpoint } from "./recording.ts"
import type { Act, Run } from "./run.ts"
import type { Entry } from "./session.ts"
import { decisionsOf } from "./sharing/decisions.ts"

type Json = Readonly<Record<string, unknown>>

/** The limits of a link, which bound the work of whoever opens it. */
const nodes_max = { managers: 15, workers: 1_000 }
const entries_max = 20_000
const span_ms_max = hours(48)
const acts_max = 5_000
const line_max = 10_000

/** Checks an untrusted run before any of it is executed. Returns the run, or a text that says why it is invalid. */
export function checkedRun(json: unknown): Run | string {
  if (!isRecord(json) || !isRecord(json.options) || !Array.isArray(json.entries)) return "it has no run"
  const options = optionsOf(json.options, json.program, nodes_max)
  if (Result.isFailure(options)) return options.failure
  const { start } = options.success
  const { end, from, acts = [], differences = [], files } = json
  if (json.entries.length > entries_max) return `it has more than ${entries_max} requests`
  const entries: Entry[] = []
  let last = { event: 0, at: start }
  for (const [i, given] of json.entries.entries()) {
    const entry = entryOf(given)
    if (entry === undefined) return `its request ${i + 1} is unknown to this version of drydock`
    if (entry.event < last.event || entry.at < last.at) return "its times are out of order"
    entries.push(entry)
    last = entry
  }
  if (end !== undefined && !(isEnd(end) && end.event >= last.event && end.at >= last.at)) return "its end is invalid"
  if (from !== undefined && !isCount(from)) return "its start is invalid"
  if (Math.max(end?.at ?? 0, last.at, from ?? 0) - start > span_ms_max) return "it is longer than two days"
  if (!areActs(acts)) return "its commands are invalid"
  const warnings = json.warnings ?? (areDifferences(differences) ? differences.map(warningOf) : undefined)
  if (!areLines(warnings)) return "its list of differences is invalid"
  if (files !== undefined && !areFiles(files)) return "its files are invalid"
  return {
    options: options.success,
    entries,
    ...(end && { end: { event: end.event, at: end.at, digest: end.digest } }),
    ...(from !== undefined && { from }),
    ...(acts.length > 0 && { acts: acts.map(({ at, line }) => ({ at, line })) }),
    ...(warnings.length > 0 && { warnings }),
    ...(files && { files }),
  }
}

const isRecord = (json: unknown): json is Json => typeof json === "object" && json !== null && !Array.isArray(json)

function entryOf(json: unknown): Entry | undefined {
  if (!isRecord(json) || !isCount(json.event) || !isCount(json.at)) return undefined
  const input = inputOf(json.input)
  return input && isSound(input) ? { event: json.event, at: json.at, input } : undefined
}

const isEnd = (json: unknown): json is Checkpoint =>
  isRecord(json) && isCount(json.event) && isCount(json.at) && /^[0-9a-f]{0,64}$/.test(String(json.digest))

const areActs = (json: unknown): json is ReadonlyArray<Act> =>
  Array.isArray(json) &&
  json.length <= acts_max &&
  json.every((act) => isRecord(act) && isCount(act.at) && typeof act.line === "string" && act.line.length <= line_max)

const areLines = (json: unknown): json is ReadonlyArray<string> =>
  Array.isArray(json) &&
  json.length <= entries_max &&
  json.every((line) => typeof line === "string" && line.length <= line_max)

/** Whether a value has texts by paths that stay within the user's folder, and of which none is another's folder. */
function areFiles(json: unknown): json is Readonly<Record<string, string>> {
  if (!isRecord(json)) return false
  const isValid = (path: string): boolean =>
    path
      .split("/")
      .every((part, at, parts) => !/^\.{0,2}$|\0/.test(part) && !Object.hasOwn(json, parts.slice(0, at).join("/")))
  return Object.entries(json).every(([path, text]) => typeof text === "string" && path.length <= 1_000 && isValid(path))
}

/** What a link of 0.15.0 could take from a service. */
const lackWords = {
  configs: "the contents of its configs",
  secrets: "the contents of its secrets",
  files: "the contents of its own files",
  words: "some words of its variables or commands",
} as const

/** In a link of 0.15.0, a service or container that works in only one of the link and the sender's run. */
interface Difference {
  readonly name: string
  /** Whether it works in the link. */
  readonly works: boolean
  readonly lacks: ReadonlyArray<keyof typeof lackWords>
}

function warningOf({ name, works, lacks }: Difference): string {
  const lacking = lacks.map((lack) => lackWords[lack]).join(", and ") || "a file or word of something that it needs"
  const ending = works ? "works in the link, but not" : "does not work in the link, but does"
  return `${name} ${ending} in the original run. The link lacks ${lacking}.`
}

const isDifference = (json: unknown): json is Difference =>
  isRecord(json) &&
  typeof json.name === "string" &&
  /^[\w.-]{1,300}$/.test(json.name) &&
  typeof json.works === "boolean" &&
  Array.isArray(json.lacks) &&
  json.lacks.every((lack) => typeof lack === "string" && Object.hasOwn(lackWords, lack))

const areDifferences = (json: unknown): json is ReadonlyArray<Difference> =>
  Array.isArray(json) && json.length <= entries_max && json.every(isDifference)

const specs: Readonly<Record<string, (json: unknown) => boolean>> = {
  service: Schema.is(schemaOf(ServiceSpec)),
  node: Schema.is(schemaOf(NodeSpec)),
  network: Schema.is(schemaOf(NetworkCreate)),
  secret: Schema.is(schemaOf(SecretSpec)),
  config: Schema.is(schemaOf(ConfigSpec)),
}
const isClusterSpec = Schema.is(schemaOf(ClusterSpec))

/** Whether a client of the API could have caused this input. */
function isSound(input: Input): boolean {
  const names = hostsIn(input)
  if (!names.every(isHostName) || !isKnown(input, "input") || input.type === "attach") return false
  if (input.type === "init") return isClusterSpec(input.request.spec)
  if (input.type === "update") return isClusterSpec(input.update.spec)
  if (input.type !== "request" || !("spec" in input.request)) return true
  const { op, spec } = input.request
  return specs[op.split(".")[0] ?? ""]?.(spec) ?? isClusterSpec(spec)
}

/** Whether an input or a request is a known one, with numbers and words of fixed lists where they belong. */
function isKnown(value: unknown, kind: Parameters<typeof decisionsOf>[0]): boolean {
  const { [kind === "input" ? "type" : "op"]: name, ...given } = Object(value)
  const decisions = decisionsOf(kind, name)
  if (decisions === undefined) return false
  return Object.entries(given).every(([field, one]) => {
    const decision = Object.hasOwn(decisions, field) ? decisions[field] : undefined
    if (decision === "request" || decision === "engineRequest") return [one].flat().every((it) => isKnown(it, decision))
    if (decision !== "plain") return decision !== undefined
    return typeof one === "string" ? /^[\w-]{1,40}$/.test(one) : one === null || typeof one !== "object"
  })
}
