import * as Effect from "effect/Effect"
import { partsOf } from "../../../../core/files/entry.ts"
import { randomBytes } from "../../../../core/platform/crypto.ts"
import type { ImageSettings, SimulatedImage } from "../../engine/images/image.ts"
import { pairOf } from "../../engine/options.ts"
import type { Layer } from "../../files/layer.ts"
import { askImages, sendLayer } from "../image-request.ts"
import { baseImage } from "./base-image.ts"
import type { Build, BuildFailure, StageState } from "./build.ts"
import { missingFolders } from "./copy.ts"
import { copyStep } from "./copy-step.ts"
import { parseInstructions, type Stage, targetStage } from "./dockerfile.ts"
import { type Instruction, sourceOf } from "./instruction.ts"
import { runStep } from "./run-step.ts"
import { changedSettings, defaultShell } from "./settings.ts"
import { expand } from "./words.ts"

/** Variables that every build may be given without an ARG. */
const predefined = /^(https?|ftp|no|all)_proxy$/i

const defaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/** The classic builder: it builds one image for each step of a Dockerfile. */
export class Builder {
  readonly #build: Build
  readonly #stages: Array<StageState> = []
  readonly #consumed = new Set<string>()
  #number = 0
  #total = 0

  constructor(build: Build) {
    this.#build = build
  }

  /** Builds the image, and returns its ID. */
  readonly run: Effect.Effect<string, BuildFailure> = Effect.gen({ self: this }, function* () {
    const { dockerfile, labels } = this.#build
    const last = targetStage(dockerfile, this.#build.target)
    const stages = dockerfile.stages.slice(0, last + 1)
    const own = labelInstruction(labels)
    this.#total = stages.reduce(
      (sum, { instructions }) => sum + 1 + instructions.length,
      dockerfile.args.length + own.length,
    )
    const global = new Map<string, string>()
    for (const arg of dockerfile.args) {
      this.#tellStep(arg)
      this.#declare(arg, global, new Map())
    }
    for (const [at, stage] of stages.entries())
      yield* this.#stage(at === last ? { ...stage, instructions: [...stage.instructions, ...own] } : stage, global)
    return this.#stages.at(-1)?.id ?? ""
  })

  /** The build arguments that no ARG has declared, other than the predefined ones. */
  get unused(): ReadonlyArray<string> {
    return [...this.#build.args.keys()].filter((name) => !this.#consumed.has(name) && !predefined.test(name)).sort()
  }

  #tellStep(instruction: Instruction): void {
    this.#build.tell({ type: "step", number: ++this.#number, total: this.#total, source: sourceOf(instruction) })
  }

  *#stage(stage: Stage, global: ReadonlyMap<string, string>) {
    this.#tellStep(stage.from)
    const name = expand(stage.from.text.split(/\s+/)[0] ?? "", global)
    const state: StageState = { name: stage.name, id: "", settings: {}, args: new Map(), runs: false }
    if (name !== "scratch") {
      const image = yield* baseImage(this.#build, this.#stages, name)
      state.id = image.Id
      state.settings = image.Settings
    } else state.settings = { Env: [defaultPath] }
    const { OnBuild = [], ...settings } = state.settings
    if (OnBuild.length > 0) {
      this.#build.tell({ type: "triggers", count: OnBuild.length })
      state.settings = settings
      const triggers = parseInstructions(OnBuild.join("\n"))
      if (typeof triggers === "string") return yield* Effect.fail({ message: triggers })
      for (const trigger of triggers) yield* this.#instruction(state, trigger, global)
    }
    this.#build.tell({ type: "image", id: state.id })
    this.#stages.push(state)
    for (const instruction of stage.instructions) {
      this.#tellStep(instruction)
      yield* this.#instruction(state, instruction, global)
      this.#build.tell({ type: "image", id: state.id })
    }
    return undefined
  }

  *#instruction(state: StageState, instruction: Instruction, global: ReadonlyMap<string, string>) {
    const variables = new Map([...state.args, ...(state.settings.Env ?? []).map(pairOf)])
    const { name, text } = instruction
    if (name === "ARG") {
      const shown = this.#declare(instruction, state.args, global)
      yield* this.#commit(state, `#(nop)  ARG ${shown}`, state.settings)
    } else if (name === "WORKDIR") {
      const asked = expand(text, variables)
      const path = `/${partsOf(asked.startsWith("/") ? asked : `${state.settings.WorkingDir ?? ""}/${asked}`).join("/")}`
      const missing = missingFolders(this.#build.engine.imageFiles(state.id), path)
      yield* this.#commit(state, `#(nop) WORKDIR ${path}`, { ...state.settings, WorkingDir: path }, missing)
    } else if (name === "RUN") {
      state.runs = true
      yield* runStep(this.#build, state, instruction, (step) => this.#cached(state, step))
    } else if (name === "COPY" || name === "ADD") {
      const { layer, digest, destination } = yield* copyStep(this.#build, this.#stages, state, instruction, variables)
      yield* this.#commit(state, `#(nop) ${name} ${digest} in ${destination} `, state.settings, layer, false)
    } else {
      const changed = changedSettings(state.settings, instruction, variables, state.hasCommand)
      if (name === "CMD") state.hasCommand = true
      if (typeof changed === "string") return yield* Effect.fail({ message: changed })
      if (changed) yield* this.#commit(state, `#(nop)  ${changed.step}`, changed.settings)
    }
    return undefined
  }

  /** The ID of the image that an earlier build has made for the same step, if any. */
  #cached({ id }: StageState, created_by: string): string | undefined {
    const { engine, noCache, cacheFrom = [], tell } = this.#build
    const ancestry = (name: string): ReadonlyArray<SimulatedImage> => {
      const image = engine.image(name)
      return image ? [image, ...ancestry(image.Parent)] : []
    }
    const found = noCache
      ? undefined
      : (cacheFrom.length > 0 ? cacheFrom.flatMap(ancestry) : engine.images()).find(
          ({ Parent, File: { history = [] } }) => {
            const isChild = id === "" ? Parent === "" && history.length === 1 : Parent === id
            return isChild && history.at(-1)?.created_by === created_by
          },
        )
    if (found) tell({ type: "cached" })
    return found?.Id
  }

  *#commit(state: StageState, step: string, settings: ImageSettings, layer?: Layer, hasContainer = true) {
    const { engine, tell } = this.#build
    const created_by = `${defaultShell.join(" ")} ${step}`
    const cached = this.#cached(state, created_by)
    if (cached === undefined) {
      // Docker reports an intermediate container even for steps that run nothing.
      const containerId = randomBytes(32).toString("hex")
      if (hasContainer) tell({ type: "running", containerId })
      const { id = "" } = yield* askImages(engine, {
        op: "make-image",
        ...(state.id && { parent: state.id }),
        settings,
        step: { created_by },
        ...(layer && layer.size > 0 && { layer: yield* sendLayer(engine, layer) }),
      })
      if (hasContainer && this.#build.removes) tell({ type: "removed", containerId })
      state.id = id
    } else state.id = cached
    state.settings = settings
  }

  /** Declares `ARG name=value`. The client's value takes precedence over the default. */
  #declare({ text }: Instruction, args: Map<string, string>, global: ReadonlyMap<string, string>): string {
    const [, name = "", value] = /^([^=\s]+)(?:=(.*))?$/s.exec(text.trim()) ?? []
    const given = this.#build.args.get(name)
    if (given !== undefined) this.#consumed.add(name)
    const known = given ?? (value === undefined ? global.get(name) : expand(value, args))
    if (known !== undefined) args.set(name, known)
    return value === undefined ? name : `${name}=${expand(value, args)}`
  }
}

/** The client's labels as one more LABEL instruction. */
function labelInstruction(labels: Readonly<Record<string, string>>): ReadonlyArray<Instruction> {
  const pairs = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))
  const quoted = pairs.map(([key, value]) => `${key}=${/[\s"'$\\]/.test(value) ? JSON.stringify(value) : value}`)
  return pairs.length === 0
    ? []
    : [{ name: "LABEL", line: 0, end: 0, source: "", flags: new Map(), text: quoted.join(" "), documents: [] }]
}
