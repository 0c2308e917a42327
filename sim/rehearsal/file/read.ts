import { Ajv2020, type ErrorObject } from "ajv/dist/2020.js"
import * as Result from "effect/Result"
import { LineCounter, type Node, parseDocument } from "yaml"
import type { ComposeError } from "../../../compose/index.ts"
import { closestMatch } from "../../../core/edit-distance.ts"
import { parseDuration } from "../../../core/go/duration.ts"
import { parseSize } from "../../../core/go/units.ts"
import { type Millis, seconds } from "../../../core/instant.ts"
import type { Orchestrator } from "../../cluster/failure-detector.ts"
import type { Action } from "../action.ts"
import { nodesOf, type RehearsedNode } from "../shape.ts"
import { offsetOf } from "../stack/locate.ts"
import { settingsSchema } from "./schema.ts"
import type { Expectation, Figure, Position, Reference, RehearsalSettings, ServiceLoad, TestStep } from "./settings.ts"

/** The key of a stack file under which a rehearsal may stand: Docker ignores it. */
const extensionKey = "x-rehearsal"

interface SettingsFile {
  readonly stack?: string
  readonly cluster?: {
    readonly managers?: number
    readonly workers?: number
    readonly like?: string
    readonly as?: Orchestrator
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
  readonly defect?: "exits" | "hangs"
}
interface LoadEntry {
  readonly rate: string
  readonly latency?: string
  readonly capacity?: string
}

const ajv = new Ajv2020({ allErrors: true, verbose: true, strict: false, validateSchema: false })
ajv.addFormat("duration", (text: string) => Result.isSuccess(parseDuration(text)) && !text.startsWith("-"))
ajv.addFormat("size", (text: string) => Result.isSuccess(parseSize(text)))
ajv.addFormat("rate", /^\d+(\.\d+)?\/(s|m|h)$/)
const isSettings = ajv.compile<SettingsFile>(settingsSchema)

/** Where things stand in a file, by the keys that lead to them. */
class FileLocations {
  readonly #counter = new LineCounter()
  readonly #lines: ReadonlyArray<string>
  readonly #root: Node | null
  readonly #file: string
  readonly json: unknown
  readonly syntaxError: ComposeError | undefined

  constructor(text: string, file: string) {
    this.#file = file
    this.#lines = text.split("\n")
    const document = parseDocument(text, { lineCounter: this.#counter })
    this.#root = document.contents
    const [error] = document.errors
    if (error) {
      const message = error.message.replace(/ at line \d+[\s\S]*$/, "")
      this.syntaxError = { kind: "yaml", message, location: this.#locationAt(error.pos[0]) }
    } else this.json = document.toJS()
  }

  /** Of the key, for a value in a mapping. */
  of(path: ReadonlyArray<string>): ComposeError["location"] {
    return this.#locationAt(offsetOf(this.#root, path))
  }

  #locationAt(offset: number): ComposeError["location"] {
    const { line, col } = this.#counter.linePos(offset)
    return { file: this.#file, line, column: col, source: this.#lines[line - 1] ?? "" }
  }
}

/**
 * Reads a rehearsal's file, or the part of a stack file under `x-rehearsal`. Undefined: a stack file without one.
 */
export function readSettings(
  text: string,
  file: string,
): Result.Result<RehearsalSettings | undefined, ReadonlyArray<ComposeError>> {
  const locations = new FileLocations(text, file)
  if (locations.syntaxError) return Result.fail([locations.syntaxError])
  const whole = locations.json as Readonly<Record<string, unknown>> | null
  const has = (key: string): boolean => whole !== null && typeof whole === "object" && key in whole
  const inStack = has("services")
  // What is neither is for those to refuse who read stacks.
  if (!inStack && !Object.keys(settingsSchema.properties).some(has)) return Result.succeed(undefined)
  const root = inStack ? [extensionKey] : []
  const json: unknown = inStack ? whole?.[extensionKey] : whole
  if (json === undefined) return Result.succeed(undefined)
  if (!isSettings(json))
    return Result.fail(distinct(isSettings.errors ?? []).flatMap((error) => errorOf(error, locations, root)))
  return settingsOf(json, (path) => locations.of([...root, ...path]))
}

/** One error for each value that is wrong: of a value that may have several forms, the first says most. */
function distinct(errors: ReadonlyArray<ErrorObject>): ReadonlyArray<ErrorObject> {
  const seen = new Set<string>()
  return errors.filter(({ instancePath, keyword, params }) => {
    const key = keyword === "additionalProperties" ? `${instancePath}/${params.additionalProperty}` : instancePath
    return !seen.has(key) && seen.add(key)
  })
}

/** Of values that are no plain numbers, the unit that is likely meant, by format. */
const units: Readonly<Record<string, string>> = { duration: "s", rate: "/s", size: "M" }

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
    return at([...keys, key], `unknown key ${key}`, meant ? `did you mean ${meant}?` : `known are ${known.join(", ")}`)
  }
  const format = String(parentSchema?.format ?? "")
  if (format in units) {
    const number = /^\s*(\d+(?:\.\d+)?)\s*$/.exec(String(error.data))?.[1]
    const hint = number === undefined ? String(parentSchema?.description ?? "") : `write ${number}${units[format]}`
    return at(keys, `not a ${format}`, hint)
  }
  if (keyword === "enum")
    return at(keys, `must be one of ${(params.allowedValues as ReadonlyArray<string>).join(", ")}`)
  if (keyword === "const") return at(keys, `must be ${JSON.stringify(params.allowedValue)}`)
  return at(keys, message)
}

const millis = (text: string): Millis => Number(Result.getOrElse(parseDuration(text), () => 0n) / 1_000_000n)

/** "100/s" in requests a second. */
function perSecond(text: string): number {
  const [amount = "0", unit = "s"] = text.split("/")
  return Number(amount) / (unit === "h" ? 3_600 : unit === "m" ? 60 : 1)
}

function settingsOf(
  { stack, cluster, images = {}, load = {}, calls, tests = {} }: SettingsFile,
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
  const referTo = (kind: Reference["kind"], names: object = {}, ...path: ReadonlyArray<string>) =>
    Object.keys(names).map((name): Reference => {
      const { line, column } = locationOf([...path, name])
      return { kind, name, position: { line, column } }
    })
  const references = [
    ...referTo("node", cluster?.nodes, "cluster", "nodes"),
    ...referTo("image", images, "images"),
    ...referTo("service", load, "load"),
    ...referTo("service", calls, "calls"),
    ...Object.entries(calls ?? {}).flatMap(([caller, called]) =>
      called.map((name, i): Reference => {
        const { line, column } = locationOf(["calls", caller, String(i)])
        return { kind: "service", name, position: { line, column } }
      }),
    ),
  ]
  return Result.succeed({
    ...(stack !== undefined && { stack }),
    ...(cluster && { nodes: nodesFor(cluster) }),
    ...(cluster?.like && { like: cluster.like }),
    ...(cluster?.as && { as: cluster.as }),
    images: Object.entries(images).map(([repository, { startup, ...rest }]) => ({
      repository,
      ...rest,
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
  const { rate, latency, capacity } = typeof entry === "string" ? ({ rate: entry } as LoadEntry) : entry
  return {
    rate: perSecond(rate),
    latency_ms: latency === undefined ? 20 : millis(latency),
    ...(capacity !== undefined && { capacity: perSecond(capacity) }),
  }
}

function stepOf(
  entry: Readonly<Record<string, unknown>>,
  position: Position,
  fail: (key: string, message: string) => void,
): TestStep {
  if (entry.wait !== undefined) return { kind: "step", step: { wait: millis(String(entry.wait)) }, position }
  if (entry.fail !== undefined) {
    const spans = Object.entries(entry.fail as Readonly<Record<string, string>>)
    return {
      kind: "step",
      step: { fail: Object.fromEntries(spans.map(([name, span]) => [name, millis(span)])) },
      position,
    }
  }
  // The schema has checked it.
  if (entry.expect === undefined) return { kind: "step", step: entry as unknown as Action, position }
  const { within, during, ...expected } = entry.expect as Readonly<Record<string, string | number>>
  const expectations = Object.entries(expected).flatMap(([key, value]) => {
    const expectation = expectationOf(key, String(value))
    if (Result.isSuccess(expectation)) return [expectation.success]
    fail(key, expectation.failure)
    return []
  })
  if (Object.keys(expected).length === 0) fail(within === undefined ? "during" : "within", "nothing is expected")
  const isCount = expectations.some(({ figure }) => figure === "replicas")
  const patience =
    within === undefined ? (isCount && during === undefined ? seconds(30) : undefined) : millis(String(within))
  return {
    kind: "expect",
    expectations,
    ...(patience !== undefined && { within: patience }),
    ...(during !== undefined && { during: millis(String(during)) }),
    position,
  }
}

const figures = /^(.+) (errors|outage|p50|p95|p99)$/

function expectationOf(key: string, value: string): Result.Result<Expectation, string> {
  const [, named, figure] = figures.exec(key) ?? []
  const text = `${key}: ${value}`
  const [, sign = "=", amount = ""] = /^\s*(<=|>=|<|>|=)?\s*(.*?)\s*$/.exec(value) ?? []
  const comparison = sign as Expectation["comparison"]
  if (named === undefined || figure === undefined) {
    const [, count] = /^(\d+)(?:\/\d+)?$/.exec(amount) ?? []
    if (count === undefined) return Result.fail(`not a number of replicas: ${value} (write 2/2, or > 0)`)
    return Result.succeed({ service: key, figure: "replicas", comparison, value: Number(count), text })
  }
  const parsed = figure === "errors" ? shareOf(amount) : durationOf(amount)
  if (parsed === undefined)
    return Result.fail(
      figure === "errors" ? `not a share: ${value} (write < 1%)` : `not a time: ${value} (write < 200ms)`,
    )
  return Result.succeed({ service: named, figure: figure as Figure, comparison, value: parsed, text })
}

function shareOf(text: string): number | undefined {
  const [, percent] = /^(\d+(?:\.\d+)?)%$/.exec(text) ?? []
  return percent === undefined ? undefined : Number(percent) / 100
}

const durationOf = (text: string): Millis | undefined =>
  text === "0" ? 0 : Result.isSuccess(parseDuration(text)) ? millis(text) : undefined
