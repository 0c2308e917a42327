import * as Effect from "effect/Effect"
import type { Folder } from "../../../../core/files/entry.ts"
import type { BuildFailure } from "../build/build.ts"
import { type Dockerfile, parseDockerfile, targetStage } from "../build/dockerfile.ts"
import { loadBase } from "./base.ts"
import type { Solve } from "./build.ts"
import { loadIgnored, patternsOf, receive, textIn, uploadedContext } from "./client-files.ts"
import { lint, lintReport, ruleUrl } from "./lint.ts"
import { neededStages, type PlannedStage, planStage, stageOf } from "./plan.ts"
import { type BuiltStage, buildStage } from "./stage.ts"

/** Why a build has failed, with the Dockerfile that its lines refer to. */
export interface SolveFailure extends BuildFailure {
  readonly file?: { readonly name: string; readonly text: string }
}

const valuesOf = (attributes: ReadonlyMap<string, string>, prefix: string): ReadonlyMap<string, string> =>
  new Map(
    [...attributes].flatMap(([key, value]) => (key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [])),
  )

/** Builds the client's Dockerfile, and returns its target stage, which by default is the last one. */
export const solve = (build: Solve): Effect.Effect<BuiltStage, SolveFailure> =>
  Effect.gen(function* () {
    const { attributes } = build
    const name = attributes.get("filename") || "Dockerfile"
    const text = yield* readDockerfile(build, name)
    const file = { name, text: text.dockerfile }
    return yield* Effect.gen(function* () {
      const dockerfile = parseDockerfile(text.dockerfile, name)
      if (typeof dockerfile === "string") return yield* Effect.fail(parseFailure(dockerfile))
      const target = attributes.get("target") ?? ""
      const last = targetStage(dockerfile, target)
      if (last < 0) return yield* Effect.fail({ message: `target stage ${JSON.stringify(target)} could not be found` })
      const given = valuesOf(attributes, "build-arg:")
      const needed = neededStages(dockerfile, given, last)
      const warnings = lint(
        dockerfile,
        needed.map(({ stage }) => stage),
      )
      for (const { rule, description, message, lines } of warnings) {
        const text = `${rule}: ${message} (line ${lines[0]})`
        build.progress.warn(definitionOf(name), text, description, ruleUrl(rule))
      }
      const planned = yield* planStages(build, dockerfile, needed, given)
      const { ignored, uploaded } = text
      const excluded =
        ignored || uploaded ? patternsOf(ignored ?? "") : yield* loadIgnored(build, "internal", "context")
      for (const { title, steps } of planned.values()) {
        if (title) build.progress.begin(title, true)
        for (const { instruction } of steps)
          if (instruction.name !== "RUN" && instruction.documents.length > 0)
            build.progress.begin("[internal] preparing inline document").end()
      }
      const context = uploaded ?? (yield* loadContext(build, [...planned.values()], excluded))
      const built = new Map<number, BuiltStage>()
      for (const [at, stage] of planned)
        built.set(
          at,
          yield* buildStage({ ...build, dockerfile, context, isCached: !attributes.has("no-cache") }, stage, built),
        )
      const done = built.get(last)
      return done ?? (yield* Effect.fail({ message: "no build stage in current context" }))
    }).pipe(Effect.mapError((failure: BuildFailure) => ({ ...failure, file })))
  })

const planStages = (
  build: Solve,
  dockerfile: Dockerfile,
  needed: ReturnType<typeof neededStages>,
  given: ReadonlyMap<string, string>,
) =>
  Effect.gen(function* () {
    const labels = Object.fromEntries(valuesOf(build.attributes, "label:"))
    const planned = new Map<number, PlannedStage>()
    for (const { stage, at, base } of needed) {
      const earlier = planned.get(stageOf(dockerfile.stages, base, at))
      const found = earlier || base === "scratch" ? undefined : yield* loadBase(build, stage.from, base)
      const plan = planStage({
        dockerfile,
        stage,
        at,
        base: earlier ?? found?.name,
        image: found?.image,
        given,
        labels,
      })
      if ("message" in plan) return yield* Effect.fail(plan)
      planned.set(at, plan)
    }
    return planned
  })

/** `docker build --check`: reports lint warnings without building. */
export const check = (build: Solve): Effect.Effect<string, BuildFailure> =>
  Effect.gen(function* () {
    const name = build.attributes.get("filename") || "Dockerfile"
    const { dockerfile: text } = yield* readDockerfile(build, name)
    const dockerfile = parseDockerfile(text, name)
    if (typeof dockerfile === "string") return yield* Effect.fail(parseFailure(dockerfile))
    return lintReport({ name, text }, lint(dockerfile))
  })

const definitionOf = (name: string): string => `[internal] load build definition from ${name}`

const readDockerfile = (build: Solve, name: string) =>
  Effect.gen(function* () {
    const own = `${name}.dockerignore`
    const paths = [name, own, ...(name === "Dockerfile" ? ["dockerfile"] : [])]
    const uploaded = yield* uploadedContext(build)
    const root = uploaded ?? (yield* receive(build, definitionOf(name), "dockerfile", { name: "dockerfile", paths }))
    const dockerfile = textIn(root, name) ?? (name === "Dockerfile" ? textIn(root, "dockerfile") : undefined)
    if (dockerfile === undefined)
      return yield* Effect.fail({ message: `failed to read dockerfile: open ${name}: no such file or directory` })
    return { dockerfile, ignored: textIn(root, own), uploaded }
  })

/** A parser's error as a failure, with the line if the message begins with one. */
function parseFailure(message: string): BuildFailure {
  if (/^the Dockerfile \(.*\) cannot be empty$/.test(message)) return { message: "the Dockerfile cannot be empty" }
  const line = message.startsWith("no build stage")
    ? 1
    : Number(/^dockerfile parse error on line (\d+)/.exec(message)?.[1])
  return { message, ...(line > 0 && { lines: [line, line] as const }) }
}

const loadContext = (build: Solve, stages: ReadonlyArray<PlannedStage>, excluded: ReadonlyArray<string>) => {
  const paths = stages.flatMap(({ steps }) => steps.flatMap(({ contextPaths }) => contextPaths))
  if (paths.length === 0) return Effect.succeed<Folder | undefined>(undefined)
  const isAll = paths.some((path) => /^[./]*$/.test(path))
  return receive(build, "[internal] load build context", "context", {
    name: "context",
    excluded,
    paths: isAll ? [] : paths,
  })
}
