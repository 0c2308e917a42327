import { Ajv2020, type ErrorObject, type ValidateFunction } from "ajv/dist/2020.js"
import * as Result from "effect/Result"
import { type Document, LineCounter, parseDocument } from "yaml"
import type { ComposeError } from "../../compose/index.ts"
import { closestMatch } from "../../core/edit-distance.ts"
import { parseDuration } from "../../core/go/duration.ts"
import { parseSize } from "../../core/go/units.ts"
import { nodesOf } from "../../sim/assumptions/nodes.ts"
import { checkLimit } from "../limits.ts"
import type { RehearsedNode } from "../shape.ts"
import { offsetOf, parseYaml } from "../stack/locate.ts"
import type { AskedTarget } from "../stack/target.ts"
import { millis, perSecond, stepOf } from "./read-step.ts"
import { settingsSchema } from "./schema.ts"
import type { Acceptance, Position, Reference, RehearsalSettings, ServiceLoad, TestStep } from "./settings.ts"

/** The key of a stack file that may hold a rehearsal. Docker ignores it. */
const extensionKey = "x-rehearsal"

interface SettingsFile extends Pick<RehearsalSettings, "stack" | "outside" | "stateless" | "stateful"> {
  readonly accept?: ReadonlyArray<
    Pick<Acceptance, "finding" | "reason" | "until"> & { readonly service: string | ReadonlyArray<string> }
  >
  readonly cluster?: {
    readonly managers?: number
    readonly workers?: number
    readonly like?: string
    readonly as?: AskedTarget
    readonly nodes?: Readonly<Record<string, NodeEntry>>
  }
  readonly images?: Readonly<Record<string, ImageEntry>>
  readonly load?: Readonly<Record<string, string | LoadEntry>>
  readonly calls?: Readonly<Record<string, ReadonlyArray<string>>>
  readonly tests?: Readonly<Record<string, ReadonlyArray<Readonly<Record<string, unknown>>>>>
}
interface NodeEntry {
  readonly cpus?: number
  readonly memory?: string
  readonly labels?: Readonly<Record<string, string | number | boolean>>
}
interface ImageEntry {
  readonly exists?: boolean
  readonly startup?: string
  readonly healthcheck?: boolean
  readonly defect?: "exits" | "hangs"
}
interface LoadEntry {
  readonly rate: string
  readonly latency?: string
  readonly capacity?: string
  readonly timeout?: string
  readonly hours?: Readonly<Record<string, string>>
}

const formats = {
  duration: (text: string) => Result.isSuccess(parseDuration(text)) && !text.startsWith("-"),
  size: (text: string) => Result.isSuccess(parseSize(text)),
  rate: /^\d+(\.\d+)?\/(s|m|h)$/,
  date: /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])$/,
  // An hour needs its "h", because Docker refuses numbers as keys, even under x-rehearsal.
  "whole hour": /^([01]?\d|2[0-3])h$/,
  "time of day": /^([01]?\d|2[0-3]):[0-5]\d$/,
}

/** The schema's validator. It is only compiled when a file has settings, because most have none. */
let isSettings: ValidateFunction<SettingsFile> | undefined

/** Whether a text is a stack file, as opposed to a rehearsal's file, which has its settings at the top. */
export const isStackFile = (text: string): boolean =>
  /(^|[\s{,])["']?(services|x-rehearsal)["']?\s*:/.test(text) &&
  ["services", extensionKey].some((key) => parseYaml(text).has(key))

/** A parsed YAML file, which can return the line and column of a path of keys. */
class FileLocations {
  readonly #counter = new LineCounter()
  readonly #lines: ReadonlyArray<string>
  readonly #document: Document
  readonly #file: string
  readonly json: unknown
  readonly syntaxError: ComposeError | undefined

  constructor(text: string, file: string) {
    this.#file = file
    this.#lines = text.split("\n")
    const strict = parseDocument(text, { lineCounter: this.#counter, merge: true, logLevel: "error" })
    // A stack file may have a layout that only Docker accepts. Duplicate keys stay an error.
    const document = strict.errors.every(({ code }) => code === "DUPLICATE_KEY") ? strict : parseYaml(text)
    this.#document = document
    const [error] = document.errors
    if (error) {
      const message = error.message.replace(/ at line \d+[\s\S]*$/, "")
      this.syntaxError = { kind: "yaml", message, location: this.#locationAt(error.pos[0]) }
      return
    }
    try {
      this.json = document.toJS({ maxAliasCount: 10_000 })
    } catch (thrown) {
      this.syntaxError = { kind: "yaml", message: (thrown as Error).message, location: this.#locationAt(0) }
    }
  }

  /** The location of a path. For a value in a mapping, it is that of the key. */
  of(path: ReadonlyArray<string>): ComposeError["location"] {
    return this.#locationAt(offsetOf(this.#document, path).offset)
  }

  #locationAt(offset: number): ComposeError["location"] {
    const { line, col } = this.#counter.linePos(offset)
    return { file: this.#file, line, column: col, source: this.#lines[line - 1] ?? "" }
  }
}

/**
 * Reads a rehearsal's file, or the part of a stack file under `x-rehearsal`. Undefined for a stack file without that
 * key, and for a file that has neither a stack's keys nor a rehearsal's.
 */
export function readSettings(
  text: string,
  file: string,
): Result.Result<RehearsalSettings | undefined, ReadonlyArray<ComposeError>> {
  if (/^services:/m.test(text) && !text.includes(extensionKey)) return Result.succeed(undefined)
  const locations = new FileLocations(text, file)
  if (locations.syntaxError) return Result.fail([locations.syntaxError])
  const whole = locations.json as Readonly<Record<string, unknown>> | null
  const has = (key: string): boolean => whole !== null && typeof whole === "object" && key in whole
  const inStack = has("services") || has(extensionKey)
  // A file with neither a stack's keys nor a rehearsal's is left for the stack's loader to refuse.
  if (!inStack && !Object.keys(settingsSchema.properties).some(has)) return Result.succeed(undefined)
  const root = inStack ? [extensionKey] : []
  const json: unknown = inStack ? whole?.[extensionKey] : whole
  if (json === undefined) return Result.succeed(undefined)
  isSettings ??= new Ajv2020({
    allErrors: true,
    verbose: true,
    strict: false,
    validateSchema: false,
    formats,
  }).compile<SettingsFile>(settingsSchema)
  if (!isSettings(json))
    return Result.fail(distinct(isSettings.errors ?? []).flatMap((error) => errorOf(error, locations, root)))
  return settingsOf(json, (path) => locations.of([...root, ...path]))
}

/** Keeps one error for each wrong value. If a value may have several forms, the first error is the most specific. */
function distinct(errors: ReadonlyArray<ErrorObject>): ReadonlyArray<ErrorObject> {
  const seen = new Set<string>()
  return errors.filter(({ instancePath, keyword, params }) => {
    const key = keyword === "additionalProperties" ? `${instancePath}/${params.additionalProperty}` : instancePath
    return keyword !== "if" && !seen.has(key) && seen.add(key)
  })
}

/** The unit that is probably meant where a plain number was written, by format. */
const units: Readonly<Record<string, string>> = { duration: "s", rate: "/s", size: "M", "whole hour": "h" }

function errorOf(
  error: ErrorObject,
  locations: FileLocations,
  root: ReadonlyArray<string>,
): ReadonlyArray<ComposeError> {
  const { instancePath, keyword, params, message = "", parentSchema } = error
  const keys = instancePath
    .split("/")
    .slice(1)
    .map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"))
  const at = (path: ReadonlyArray<string>, text: string, hint?: string): ReadonlyArray<ComposeError> => [
    { kind: "schema", message: text, location: locations.of([...root, ...path]), path, ...(hint && { hint }) },
  ]
  if (keyword === "additionalProperties") {
    const key = String(params.additionalProperty)
    const known = Object.keys((parentSchema?.properties as object | undefined) ?? {})
    const meant = closestMatch(key, known)
    return at(
      [...keys, key],
      `unknown key ${key}`,
      meant ? `did you mean ${meant}?` : `known keys: ${known.join(", ")}`,
    )
  }
  const format = String(parentSchema?.format ?? "")
  if (format in formats) {
    const number = /^\s*(\d+(?:\.\d+)?)\s*$/.exec(String(error.data))?.[1]
    const hint =
      number === undefined || !(format in units)
        ? String(parentSchema?.description ?? "")
        : `write ${number}${units[format]}`
    return at(keys, `not a ${format}`, hint)
  }
  if (keyword === "enum")
    return at(keys, `must be one of ${(params.allowedValues as ReadonlyArray<string>).join(", ")}`)
  if (keyword === "const") return at(keys, `must be ${JSON.stringify(params.allowedValue)}`)
  return at(keys, message)
}

function settingsOf(
  { cluster, images = {}, load = {}, calls, tests = {}, accept, ...lists }: SettingsFile,
  locationOf: (path: ReadonlyArray<string>) => ComposeError["location"],
): Result.Result<RehearsalSettings, ReadonlyArray<ComposeError>> {
  const errors: Array<ComposeError> = []
  const planned = Object.entries(tests).map(([title, steps]) => ({
    title,
    steps: steps.map((entry, i): TestStep => {
      const path = ["tests", title, String(i)]
      const { line, column } = locationOf(path)
      return stepOf(entry, { line, column }, (key, message) =>
        errors.push({
          kind: "schema",
          message,
          location: locationOf([...path, "expect", key]),
          path: [...path, "expect", key],
        }),
      )
    }),
  }))
  if (errors.length > 0) return Result.fail(errors)
  const positionOf = (...path: ReadonlyArray<string | number>): Position => {
    const { line, column } = locationOf(path.map(String))
    return { line, column }
  }
  /** Makes references from the keys of a mapping, or the items of a list. */
  const referTo = (kind: Reference["kind"], names: object = {}, ...path: ReadonlyArray<string>) =>
    Object.entries(names).map(
      ([key, item]): Reference => ({
        kind,
        name: Array.isArray(names) ? item : key,
        position: positionOf(...path, key),
      }),
    )
  const accepted = accept?.flatMap((entry, i) =>
    [entry.service]
      .flat()
      .map(
        (service): Acceptance => ({ ...entry, service, file: locationOf([]).file, position: positionOf("accept", i) }),
      ),
  )
  const references = [
    ...referTo("node", cluster?.nodes, "cluster", "nodes"),
    ...referTo("image", images, "images"),
    ...referTo("service", load, "load"),
    ...referTo("service", calls, "calls"),
    ...Object.entries(calls ?? {}).flatMap(([caller, called]) => referTo("dependency", called, "calls", caller)),
    ...referTo("service", lists.stateless, "stateless"),
    ...referTo("service", lists.stateful, "stateful"),
    ...(accepted ?? []).flatMap(
      ({ finding, service, position }): ReadonlyArray<Reference> => [
        { kind: "finding", name: finding, position },
        { kind: "accepting", name: service, position },
      ],
    ),
  ]
  return Result.succeed({
    ...lists,
    ...(accepted && { accept: accepted }),
    ...(cluster &&
      (cluster.managers ?? cluster.workers ?? cluster.nodes) !== undefined && { nodes: nodesFor(cluster) }),
    ...(cluster?.like && { like: cluster.like }),
    ...(cluster?.as && { as: cluster.as }),
    images: Object.entries(images).map(([repository, { startup, healthcheck, ...rest }]) => ({
      repository,
      ...rest,
      ...(healthcheck !== undefined && { healthcheck: { Test: healthcheck ? ["CMD", "true"] : [] } }),
      ...(startup !== undefined && { startup_ms: millis(startup) }),
    })),
    loads: new Map(Object.entries(load).map(([service, entry]) => [service, loadOf(entry)])),
    ...(calls && { calls: new Map(Object.entries(calls)) }),
    tests: planned,
    references,
  })
}

function nodesFor({
  managers = 3,
  workers = 3,
  nodes = {},
}: NonNullable<SettingsFile["cluster"]>): ReadonlyArray<RehearsedNode> {
  checkLimit("managers", managers)
  checkLimit("workers", workers)
  return nodesOf(managers, workers).map((node) => {
    const { cpus, memory, labels } = nodes[node.name] ?? {}
    return {
      ...node,
      ...(cpus !== undefined && { NanoCPUs: cpus * 1e9 }),
      ...(memory !== undefined && { MemoryBytes: Number(Result.getOrElse(parseSize(memory), () => 0n)) }),
      ...(labels && {
        nodeLabels: Object.fromEntries(Object.entries(labels).map(([key, value]) => [key, String(value)])),
      }),
    }
  })
}

function loadOf(entry: string | LoadEntry): ServiceLoad {
  const { rate, latency, capacity, timeout, hours } = typeof entry === "string" ? ({ rate: entry } as LoadEntry) : entry
  return {
    rate: perSecond(rate),
    latency_ms: latency === undefined ? 20 : millis(latency),
    ...(capacity !== undefined && { capacity: perSecond(capacity) }),
    ...(timeout !== undefined && { timeout_ms: millis(timeout) }),
    ...(hours && {
      hours: Object.entries(hours)
        .map(([hour, text]) => [Number.parseInt(hour, 10), perSecond(text)] as const)
        .sort(([a], [b]) => a - b),
    }),
  }
}
