import * as Effect from "effect/Effect"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { folder } from "../../../../core/files/entry.ts"
import type { HistoryEntry } from "../../engine/images/image.ts"
import type { BuildFailure, StageState } from "../build/build.ts"
import { filesIn, missingFolders } from "../build/copy.ts"
import { copyStep } from "../build/copy-step.ts"
import type { Instruction } from "../build/instruction.ts"
import { askImages, sendLayer } from "../image-request.ts"
import { loadBase } from "./base.ts"
import type { StageBuild } from "./build.ts"
import { mountsOf } from "./mounts.ts"
import { type BuildStep, commandOf, failureAt, type PlannedStage } from "./plan.ts"
import { mountedFiles, runStep } from "./run.ts"

/** A stage whose steps are done. */
export interface BuiltStage {
  readonly plan: PlannedStage
  /** The image in the build cache that has the stage's files, or "" if it has none. */
  readonly id: string
  /** Whether the stage has run commands. */
  readonly runs: boolean
  /** The image's whole history, with times. */
  readonly history: ReadonlyArray<HistoryEntry>
}

/** Carries out the steps of a stage. `built` has the earlier stages, by number. */
export const buildStage = (
  build: StageBuild,
  plan: PlannedStage,
  built: ReadonlyMap<number, BuiltStage>,
): Effect.Effect<BuiltStage, BuildFailure> =>
  Effect.gen(function* () {
    const { engine } = build
    const below = [...built.values()].find((stage) => stage.plan === plan.base)
    let id = below?.id ?? plan.image?.Id ?? ""
    let created = below?.history.at(-1)?.created ?? plan.image?.Created
    const times = new Map<number, string>()
    for (const step of plan.steps) {
      const done = yield* buildStep(build, built, id, step)
      id = done
      created = engine.image(id)?.Created ?? created
      times.set(step.entry, created ?? "")
    }
    const history =
      below?.history ??
      plan.image?.File.history?.filter(({ created_by = "" }) => !created_by.startsWith("pulled ")) ??
      []
    let time = plan.image?.Created ?? below?.history.at(-1)?.created ?? created
    const own = plan.history.map((entry, at) => {
      time = times.get(at) ?? time
      return { ...entry, ...(time && { created: time }) }
    })
    const runs = plan.steps.some(({ instruction }) => instruction.name === "RUN") || below?.runs === true
    return { plan, id, runs, history: [...history, ...own] }
  })

/** Carries out a step. Returns the image of the build cache that has its files. */
const buildStep = (build: StageBuild, built: ReadonlyMap<number, BuiltStage>, parent: string, step: BuildStep) =>
  Effect.gen(function* () {
    const { engine, progress, isCached } = build
    const { instruction, settings, title, variables } = step
    const stages = yield* sourcesOf(build, built, instruction)
    const isRun = instruction.name === "RUN"
    const mounted = isRun ? yield* mountedFiles(build, stages, parent, step) : undefined
    const copied = isRun ? undefined : yield* copiedFiles(build, stages, parent, step)
    const content = copied?.digest ?? mounted?.digest
    const environment = isRun ? [commandOf(instruction, settings), [...variables], settings.User] : []
    const key = JSON.stringify([instruction.source, content, settings.WorkingDir, ...environment])
    // WORKDIR uses the cache even with --no-cache: nobody needs a folder to be created again.
    const found =
      isCached || instruction.name === "WORKDIR"
        ? engine.buildCache().findLast((one) => one.Parent === parent && one.File.history?.at(-1)?.created_by === key)
        : undefined
    const vertex = progress.begin(title, found !== undefined)
    if (found) return found.Id
    const layer = copied?.layer ?? (mounted && (yield* runStep(build, parent, step, mounted, vertex)))
    const { id = "" } = yield* askImages(engine, {
      op: "make-image",
      ...(parent && { parent }),
      settings: {},
      step: { created_by: key, comment: title },
      layer: yield* sendLayer(engine, layer ?? new Map()),
      isCache: true,
    })
    vertex.end()
    return id
  })

/** The stages and images that an instruction may take files from. */
const sourcesOf = (build: StageBuild, built: ReadonlyMap<number, BuiltStage>, instruction: Instruction) =>
  Effect.gen(function* () {
    const stages: Array<StageState> = build.dockerfile.stages.map(({ name }, at) => {
      const { id = "", runs = false } = built.get(at) ?? {}
      return { name: built.has(at) ? name : undefined, id, settings: {}, args: new Map(), runs }
    })
    for (const from of [instruction.flags.get("from"), ...mountsOf(instruction).map((mount) => mount.from)])
      if (from && !stages.some(({ name }) => name === from.toLowerCase()) && !/^\d+$/.test(from)) {
        const { image } = yield* loadBase(build, instruction, from)
        stages.push({ name: from.toLowerCase(), id: image.Id, settings: {}, args: new Map(), runs: false })
      }
    return stages
  })

const copiedFiles = (build: StageBuild, stages: ReadonlyArray<StageState>, parent: string, step: BuildStep) => {
  const { instruction, settings, title, variables } = step
  const { engine, progress } = build
  const directory = settings.WorkingDir ?? "/"
  if (instruction.name === "WORKDIR" && filesIn(engine.imageFiles(parent)).find(bytesOf(directory))?.type === "file")
    return Effect.fail(failureAt(instruction, `mkdir ${directory}: not a directory`))
  if (instruction.name === "WORKDIR")
    return Effect.succeed({
      layer: missingFolders(engine.imageFiles(parent), directory, settings.User),
      digest: settings.User ?? "",
    })
  const state = { name: undefined, id: parent, settings, args: new Map(), runs: false }
  const options = { args: new Map(), labels: {}, noCache: true, removes: true, forceRemoves: true, tell: () => {} }
  return copyStep(
    { ...build, context: build.context ?? folder(), takesUnknownOwners: true, ...options },
    stages,
    state,
    instruction,
    variables,
  ).pipe(
    Effect.mapError(({ message, missing }) => {
      const path = JSON.stringify(`/${missing?.replace(/^\.?\/+/, "")}`)
      const why = missing ? `failed to calculate checksum of ref ${parent.slice(7, 32)}: ${path}: not found` : message
      progress.begin(title).end(why)
      return failureAt(instruction, missing ? `failed to compute cache key: ${why}` : why)
    }),
  )
}
