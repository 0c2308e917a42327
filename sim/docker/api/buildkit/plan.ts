import { partsOf } from "../../../../core/files/entry.ts"
import type { HistoryEntry, ImageSettings, SimulatedImage } from "../../engine/images/image.ts"
import { pairOf } from "../../engine/options.ts"
import type { BuildFailure } from "../build/build.ts"
import { type Dockerfile, parseInstructions, type Stage } from "../build/dockerfile.ts"
import type { Instruction } from "../build/instruction.ts"
import { changedSettings } from "../build/settings.ts"
import { expand, splitWords, type Variables } from "../build/words.ts"
import { mountsOf } from "./mounts.ts"

/** An instruction that changes files, with the state that earlier instructions leave. */
export interface BuildStep {
  readonly instruction: Instruction
  /** The step's title as clients show it: "[build 2/6] WORKDIR /app". */
  readonly title: string
  readonly settings: ImageSettings
  /** Variables of the image and of the build. */
  readonly variables: Variables
  /** The step's index in the image's history. */
  readonly entry: number
  /** The paths that the step needs from the build context. */
  readonly contextPaths: ReadonlyArray<string>
}

export interface PlannedStage {
  readonly name: string | undefined
  /** The title of the stage's FROM, or undefined if that names no image. */
  readonly title: string | undefined
  /** An image's reference, an earlier stage, or undefined for scratch. */
  readonly base: string | PlannedStage | undefined
  readonly image: SimulatedImage | undefined
  readonly steps: ReadonlyArray<BuildStep>
  readonly settings: ImageSettings
  readonly author: string | undefined
  /** What the Dockerfile adds to the history of the base. */
  readonly history: ReadonlyArray<HistoryEntry>
}

export const defaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/** The predefined variables that `--platform` may use. */
export const platforms = ["BUILD", "TARGET"].flatMap(
  (kind): ReadonlyArray<[string, string]> => [
    [`${kind}PLATFORM`, "linux/amd64"],
    [`${kind}OS`, "linux"],
    [`${kind}ARCH`, "amd64"],
  ],
)

const comment = "buildkit.dockerfile.v0"

const changesFiles = /^(RUN|COPY|ADD|WORKDIR)$/

/** A failure that has a place in the Dockerfile. */
export const failureAt = ({ line, end }: Instruction, message: string): BuildFailure => ({
  message,
  lines: [line, end],
})

/** The stages that an image needs, in order, and what FROM names in each. */
export function neededStages(
  { args, stages }: Dockerfile,
  given: Variables,
  target: number,
): ReadonlyArray<{ readonly stage: Stage; readonly at: number; readonly base: string }> {
  const global = new Map(platforms)
  for (const { text } of args) declare(text, global, given, new Map())
  const needed = new Set([target])
  const bases = stages.map(({ from }) => expand(from.text.split(/\s+/)[0] ?? "", global))
  for (let at = target; at >= 0; at--) {
    if (!needed.has(at)) continue
    const { instructions = [] } = stages[at] ?? {}
    const sources = instructions.flatMap((one) => [one.flags.get("from"), ...mountsOf(one).map(({ from }) => from)])
    for (const name of [bases[at], ...sources]) {
      const found = stageOf(stages, name, at)
      if (found >= 0) needed.add(found)
    }
  }
  return [...needed]
    .sort((a, b) => a - b)
    .flatMap((at) => {
      const stage = stages[at]
      return stage ? [{ stage, at, base: bases[at] ?? "" }] : []
    })
}

/** The index of the stage with this name or number that comes before another one, or -1. */
export function stageOf(
  stages: ReadonlyArray<{ readonly name?: string | undefined }>,
  name = "",
  before: number,
): number {
  const named = stages.findLastIndex((stage, at) => at < before && stage.name === name.toLowerCase())
  return named < 0 && /^\d+$/.test(name) && Number(name) < before ? Number(name) : named
}

export interface PlanOptions {
  readonly dockerfile: Dockerfile
  readonly stage: Stage
  readonly at: number
  readonly base: string | PlannedStage | undefined
  /** The base image, unless the base is a stage. */
  readonly image: SimulatedImage | undefined
  readonly given: Variables
  readonly labels: Readonly<Record<string, string>>
}

/** Plans the steps of a stage. Fails on an invalid instruction. */
export function planStage(options: PlanOptions): PlannedStage | BuildFailure {
  const { dockerfile, stage, at, base, image, given } = options
  const global = new Map(platforms)
  for (const { text } of dockerfile.args) declare(text, global, given, new Map())
  const { OnBuild = [], ...inherited } = (typeof base === "object" ? base.settings : image?.Settings) ?? {}
  let settings: ImageSettings = base === undefined ? { WorkingDir: "/" } : inherited
  if (!settings.Env?.some((pair) => pair.startsWith("PATH=")))
    settings = { ...settings, Env: [...(settings.Env ?? []), defaultPath] }
  const triggers = parseInstructions(OnBuild.join("\n"))
  if (typeof triggers === "string") return failureAt(stage.from, triggers)
  const instructions = [
    ...triggers.map((one) => ({ ...one, line: stage.from.line, end: stage.from.end })),
    ...stage.instructions,
  ]
  const total = instructions.filter(({ name }) => changesFiles.test(name)).length + (typeof base === "string" ? 1 : 0)
  const isOnly =
    dockerfile.stages.length === 1 && instructions.every((one) => mountsOf(one).length === 0 && !one.flags.has("from"))
  let number = 0
  const titled = (text: string): string => {
    const width = String(total).length
    return `[${isOnly ? "" : `${stage.name ?? `stage-${at}`} `}${String(++number).padStart(width)}/${total}] ${text}`
  }
  const title = typeof base === "string" ? titled(`FROM ${base}`) : undefined
  const variables = new Map((settings.Env ?? []).map(pairOf))
  const args = new Map<string, string>()
  const steps: Array<BuildStep> = []
  const history: Array<HistoryEntry> = []
  let author: string | undefined
  for (const [number, instruction] of instructions.entries()) {
    const { name, text } = instruction
    const tell = (created_by: string, empty_layer = true): void =>
      void history.push({ created_by, comment, ...(empty_layer && { empty_layer }) })
    if (name === "ARG") {
      tell(`ARG ${declare(text, args, given, global, variables)}`)
    } else if (changesFiles.test(name)) {
      const shown =
        name === "RUN"
          ? shownCommand(instruction, variables)
          : expand(instruction.source.replace(/(<<-?)["'](\w+)["']/g, "$1$2"), variables)
      const path = name === "WORKDIR" ? workingDirectory(settings, expand(text, variables)) : undefined
      if (path !== undefined) settings = { ...settings, WorkingDir: path }
      const step = {
        instruction,
        title: titled(`${number < triggers.length ? "ONBUILD " : ""}${shown.replace(/^\S+/, name)}`),
        settings,
        entry: history.length,
      }
      steps.push({ ...step, variables: new Map(variables), contextPaths: contextPathsOf(instruction, variables) })
      if (path !== undefined) tell(`WORKDIR ${path}`, false)
      else if (name === "RUN")
        tell(`RUN ${[...argumentsOf(args), ...commandOf(instruction, settings)].join(" ")} # buildkit`, false)
      else tell(`${copyShown(instruction, variables)} # buildkit`, false)
    } else {
      const hasCommand = instructions.slice(0, number).some((one) => one.name === "CMD")
      const changed = changedSettings(settings, instruction, variables, hasCommand)
      if (typeof changed === "string") return failureAt(instruction, changed)
      if (changed === undefined) continue
      settings = changed.settings
      if (name === "ENV") for (const pair of settings.Env ?? []) variables.set(...pairOf(pair))
      if (name === "MAINTAINER") author = text
      if (name !== "ONBUILD") tell(shownSetting(name, settings, changed.step))
    }
  }
  if (Object.keys(options.labels).length > 0)
    settings = { ...settings, Labels: { ...settings.Labels, ...options.labels } }
  return { name: stage.name, title, base, image, steps, settings, author, history }
}

function contextPathsOf(instruction: Instruction, variables: Variables): ReadonlyArray<string> {
  const { name, text, json, flags } = instruction
  if (name === "RUN")
    return mountsOf(instruction).flatMap(({ type, from, source }) =>
      type === "bind" && from === undefined ? [source] : [],
    )
  if (name === "WORKDIR" || flags.has("from")) return []
  const words = (json ?? splitWords(text)).slice(0, -1)
  return words.filter((word) => !/^(<<|https?:|git:)/.test(word)).map((word) => expand(word, variables))
}

const workingDirectory = ({ WorkingDir = "" }: ImageSettings, asked: string): string =>
  `/${partsOf(asked.startsWith("/") ? asked : `${WorkingDir}/${asked}`).join("/")}`

/**
 * Declares `ARG a=1 b`. The client's value takes precedence over the default, and that over an ARG before all stages.
 */
function declare(
  text: string,
  args: Map<string, string>,
  given: Variables,
  global: Variables,
  variables?: Map<string, string>,
): string {
  const shown = splitWords(text).map((word) => {
    const [, name = "", value] = /^([^=]+)(?:=(.*))?$/s.exec(word) ?? []
    const known = given.get(name) ?? (value === undefined ? global.get(name) : expand(value, variables ?? args))
    if (known === undefined) return name
    args.set(name, known)
    variables?.set(name, known)
    return `${name}=${known}`
  })
  return shown.join(" ")
}

const argumentsOf = (args: Variables): ReadonlyArray<string> =>
  args.size > 0 ? [`|${args.size}`, ...[...args].map((pair) => pair.join("="))] : []

/**
 * The words that a RUN executes. If it is only a here-document, that is the script. Otherwise the shell gets the
 * command with its here-documents.
 */
export function commandOf({ text, json, documents }: Instruction, { Shell = ["/bin/sh", "-c"] }: ImageSettings) {
  if (json) return json
  const [only, ...more] = documents
  const isScript = only && more.length === 0 && /^<<-?["']?\w+["']?$/.test(text)
  const script = isScript ? only.text : [text, ...documents.map((one) => `${one.text}${one.name}`)].join("\n")
  return [...Shell, script]
}

/** A RUN as clients show it, with the known variables replaced and secrets hidden. */
function shownCommand(instruction: Instruction, known: Variables): string {
  const { source, text, documents } = instruction
  const secrets = mountsOf(instruction).flatMap(({ env }) => (env === undefined ? [] : [[env, "****"] as const]))
  const variables = new Map([...known, ...secrets])
  const shown = source.replace(/'[^']*'|\\.|\$(?:(\w+)|\{(\w+)\})/g, (whole, plain?: string, braced?: string) =>
    plain || braced ? (variables.get(plain ?? braced ?? "") ?? whole) : whole,
  )
  const [only, ...more] = documents
  if (only === undefined || more.length > 0 || !text.startsWith("<<")) return shown
  const [first = "", ...others] = only.text.trim().split("\n")
  return `${shown} (${first}${others.length > 0 ? "..." : ""})`
}

function copyShown({ name, text, json, flags }: Instruction, variables: Variables): string {
  const options = ["parents", "chown", "chmod"].flatMap((flag) => {
    const value = flags.get(flag)
    return value === undefined ? [] : [flag === "parents" ? "--parents" : `--${flag}=${expand(value, variables)}`]
  })
  return [name, ...options, ...(json ?? splitWords(text)).map((word) => expand(word, variables))].join(" ")
}

/** The history entry of an instruction that only changes settings. `step` is the classic builder's entry. */
function shownSetting(name: string, { ExposedPorts, Healthcheck }: ImageSettings, step: string): string {
  if (name === "EXPOSE")
    return `EXPOSE [${Object.keys(ExposedPorts ?? {})
      .sort()
      .join(" ")}]`
  if (name !== "HEALTHCHECK") return step
  const { Test = [], Interval, Timeout, StartPeriod, StartInterval, Retries = 0 } = Healthcheck ?? {}
  const spans = [Interval, Timeout, StartPeriod, StartInterval].map((span = 0) => `"${span / 1e9}s"`)
  const retries = Retries < 32 ? `'\\x${Retries.toString(16).padStart(2, "0")}'` : `'${String.fromCodePoint(Retries)}'`
  return `HEALTHCHECK &{[${Test.map((word) => JSON.stringify(word)).join(" ")}] ${spans.join(" ")} ${retries}}`
}
