import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { randomBytes } from "../../../../core/platform/crypto.ts"
import { TarReader } from "../../../../core/tar/tar-reader.ts"
import type { Print } from "../../engine/containers/program.ts"
import { userland } from "../../userland.ts"
import { containerName } from "../container-name.ts"
import { readCreateBody } from "../create-body.ts"
import { extractInto } from "../extract.ts"
import { askImages, changesOf } from "../image-request.ts"
import type { LocalEngine } from "../local-engine.ts"
import type { Build, BuildFailure, StageState } from "./build.ts"
import type { Instruction } from "./instruction.ts"
import { defaultShell } from "./settings.ts"

/** Carries out a RUN in a container of its own. `cached` finds the image that the same command has made before. */
export const runStep = (
  build: Build,
  state: StageState,
  instruction: Instruction,
  cached: (created_by: string) => string | undefined,
): Effect.Effect<void, BuildFailure> =>
  Effect.gen(function* () {
    const { engine, tell } = build
    if (instruction.flags.has("mount")) return yield* Effect.fail({ message: needsBuildKit })
    const line = instruction.json ?? [...(state.settings.Shell ?? defaultShell), scriptOf(instruction)]
    const args = [...state.args].map(([name, value]) => `${name}=${value}`).sort()
    const created_by = [...(args.length > 0 ? [`|${args.length}`, ...args] : []), ...line].join(" ")
    const before = cached(created_by)
    if (before !== undefined) {
      state.id = before
      return
    }
    // Variables of the image take precedence over arguments of the same name.
    const known = new Set((state.settings.Env ?? []).map((pair) => pair.replace(/=.*$/s, "")))
    const Env = args.filter((pair) => !known.has(pair.replace(/=.*$/s, "")))
    const { containerId, exitCode } = yield* runCommand(engine, {
      config: { Image: state.id, Cmd: line, Env, ...(build.hostConfig && { HostConfig: build.hostConfig }) },
      begun: (id) => tell({ type: "running", containerId: id }),
      heard: (print) => tell({ type: "output", ...print }),
    })
    const remove = engine.request({ op: "remove", containerId, volumes: true })
    if (exitCode !== 0) {
      if (build.forceRemoves) {
        yield* remove
        tell({ type: "removed", containerId })
      }
      const message = `The command '${line.join(" ")}' returned a non-zero code: ${exitCode}`
      return yield* Effect.fail({ message, code: exitCode })
    }
    const { id = "" } = yield* askImages(engine, {
      op: "make-image",
      parent: state.id,
      settings: state.settings,
      step: { created_by },
      layer: yield* changesOf(engine, containerId),
    })
    if (build.removes) {
      yield* remove
      tell({ type: "removed", containerId })
    }
    state.id = id
  })

const needsBuildKit =
  "the --mount option requires BuildKit. Refer to https://docs.docker.com/go/buildkit/ to learn how to build images with BuildKit enabled"

export interface Command {
  /** The container's settings, as in a request to create one. */
  readonly config: {
    readonly Image: string
    readonly Cmd: ReadonlyArray<string>
    readonly Env: ReadonlyArray<string>
    readonly HostConfig?: { readonly NetworkMode: string }
  }
  /** An archive of files to add to those of the image. */
  readonly files?: Buffer
  readonly begun?: (containerId: string) => void
  readonly heard: (print: Print) => void
}

/** The prefix of the engine's error for a command that cannot be started. */
const cannotStart =
  "failed to create task for container: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: "

/** Runs a command in a container of its own, which is still there afterwards. */
export const runCommand = (
  engine: LocalEngine,
  { config, files, begun, heard }: Command,
): Effect.Effect<{ readonly containerId: string; readonly exitCode: number }, BuildFailure> =>
  Effect.gen(function* () {
    const containerId = randomBytes(32).toString("hex")
    const name = containerName(containerId, (one) => engine.containers().some(({ Name }) => Name === one))
    if (config.Image === "") {
      begun?.(containerId)
      return yield* Effect.fail({
        message: `${cannotStart}exec: "${config.Cmd[0]}": stat ${config.Cmd[0]}: no such file or directory`,
      })
    }
    const command = config.Cmd.join(" ")
    const { installsPackages, offerFolder, offerFor } = userland().npm
    const offer = installsPackages(command) ? { Volumes: { [offerFolder]: {} } } : undefined
    const { container, settings } = readCreateBody(name, { ...config, ...offer, Entrypoint: [""] }, [])
    const created = yield* engine.request({
      op: "create",
      containerId,
      container,
      settings: { ...settings, IsBuildStep: true },
    })
    if (Result.isFailure(created)) return yield* Effect.fail({ message: created.failure.message })
    begun?.(containerId)
    const remove = engine.request({ op: "remove", containerId, volumes: true })
    const stop = engine.listen(containerId, heard)
    const exitCode = yield* Effect.gen(function* () {
      if (files) yield* Effect.ignore(extractInto(engine, containerId, "/", new TarReader(files).read()))
      const made = offer && engine.containers().find(({ Id }) => Id === containerId)
      if (made) {
        const directory = container.spec.ContainerSpec?.Dir || made.Defaults?.WorkingDir || "/"
        const archive = yield* offerFor(command, engine.files(made), bytesOf(directory))
        // Packages may be private, so they are guarded like mounted folders.
        const { hostFolders } = engine
        if (archive !== "" && hostFolders && !hostFolders.hasAnonymousClients) {
          hostFolders.areMounted = true
          yield* engine.request({ op: "extract", containerId, path: offerFolder, archive })
        }
      }
      const started = yield* engine.request({ op: "start", containerId })
      if (Result.isFailure(started)) return yield* Effect.fail({ message: started.failure.message })
      return (yield* engine.ended(containerId))?.State.ExitCode ?? 137
    }).pipe(
      Effect.onInterrupt(() =>
        Effect.andThen(
          engine.request({ op: "kill", containerId, signal: "KILL" }),
          Effect.andThen(engine.ended(containerId), remove),
        ),
      ),
      Effect.ensuring(Effect.sync(stop)),
    )
    return { containerId, exitCode }
  })

/** The script of a RUN with its here-documents. If the command is only a here-document, that is the script. */
function scriptOf({ text, documents }: Instruction): string {
  const [only, ...more] = documents
  if (only && more.length === 0 && /^<<-?["']?\w+["']?$/.test(text)) return only.text
  return [text, ...documents.map((document) => `${document.text}${document.name}`)].join("\n")
}
