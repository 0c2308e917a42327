import * as Effect from "effect/Effect"
import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { type Entry, type Folder, file, folder, partsOf } from "../../../../core/files/entry.ts"
import { concat } from "../../../../core/files/pieces.ts"
import { cleanPath } from "../../../../core/go/path.ts"
import { collect, each, type Work } from "../../../../core/work.ts"
import { walk } from "../../files/file-system.ts"
import type { Layer } from "../../files/layer.ts"
import { archivePieces, digestOf } from "../../files/layer-archive.ts"
import type { BuildFailure, StageState } from "../build/build.ts"
import { filesIn, missingFolders } from "../build/copy.ts"
import { runCommand } from "../build/run-step.ts"
import { inTurns } from "../turns.ts"
import type { StageBuild } from "./build.ts"
import { SecretRequest, SecretResponse } from "./messages.ts"
import { type Mount, mountsOf } from "./mounts.ts"
import { type BuildStep, commandOf, failureAt } from "./plan.ts"
import type { Vertex } from "./progress.ts"
import { decode, encode } from "./protobuf.ts"

/** Mounts that exist only during a RUN. */
export interface Mounted {
  readonly mounts: ReadonlyArray<Mount>
  readonly files: Layer
  /** The secrets that are passed as variables. */
  readonly env: ReadonlyArray<string>
  /** A digest of the files from the build context or from stages. Other mounts must not affect the cache. */
  readonly digest: string
}

/** Gets what the `--mount` options of a RUN ask for. */
export const mountedFiles = (
  build: StageBuild,
  stages: ReadonlyArray<StageState>,
  image: string,
  { instruction, settings }: BuildStep,
): Effect.Effect<Mounted, BuildFailure> =>
  Effect.gen(function* () {
    const mounts = mountsOf(instruction).map((mount) =>
      /^[^/]/.test(mount.target)
        ? { ...mount, target: cleanPath(`/${settings.WorkingDir ?? ""}/${mount.target}`) }
        : mount,
    )
    const files = new Map<string, Entry>()
    const bound = new Map<string, Entry>()
    const env: Array<string> = []
    for (const mount of mounts) {
      if (mount.type === "ssh") env.push("SSH_AUTH_SOCK=/run/buildkit/ssh_agent.0")
      else if (mount.target === "" && mount.env === undefined)
        return yield* Effect.fail({ message: 'invalid mount target "/"' })
      const entry = yield* contentOf(build, stages, mount)
      if (entry === undefined) continue
      if (mount.env !== undefined && entry.type === "file") env.push(`${mount.env}=${textOf(entry.data)}`)
      else {
        const above = mount.target.replace(/\/[^/]*\/*$/, "")
        for (const [path, one] of missingFolders(build.engine.imageFiles(image), above)) if (one) files.set(path, one)
        yield* inTurns(add(files, mount.target, entry))
        if (mount.type === "bind") yield* inTurns(add(bound, mount.target, entry))
      }
    }
    return { mounts, files, env, digest: bound.size > 0 ? yield* inTurns(digestOf(archivePieces(bound))) : "" }
  }).pipe(Effect.mapError(({ message }) => failureAt(instruction, message)))

/** Carries out a RUN on the files of an image. Returns what it changes there, without what was mounted. */
export const runStep = (
  { engine, caches, attributes }: StageBuild,
  Image: string,
  { instruction, settings, variables }: BuildStep,
  { mounts, files, env }: Mounted,
  vertex: Vertex,
): Effect.Effect<Layer, BuildFailure> =>
  Effect.gen(function* () {
    const { WorkingDir, User } = settings
    const Cmd = commandOf(instruction, settings)
    const Env = [...[...variables].map((pair) => pair.join("=")), ...env]
    const command = JSON.stringify(Cmd.join(" "))
    const NetworkMode = instruction.flags.get("network") ?? attributes.get("force-network-mode") ?? "default"
    const { containerId, exitCode } = yield* runCommand(engine, {
      config: {
        Image,
        Cmd,
        Env,
        ...(WorkingDir && { WorkingDir }),
        ...(User && { User }),
        ...(NetworkMode === "none" && { HostConfig: { NetworkMode } }),
      },
      ...(files.size > 0 && { files: yield* inTurns(concat(yield* inTurns(collect(archivePieces(files))))) }),
      heard: vertex.log,
    }).pipe(
      Effect.mapError(({ message }) => {
        const [, why] = /runc create (failed: .*)/.exec(message) ?? []
        if (why) vertex.log({ stream: "stderr", data: `runc run ${why}\n` })
        return { message: `process ${command} did not complete successfully: ${why ? "exit code: 1" : message}` }
      }),
    )
    const container = engine.containers().find(({ Id }) => Id === containerId)
    const changes: Layer = container ? engine.changes(container) : new Map()
    if (container && exitCode === 0)
      for (const { type, target, id } of mounts) {
        const after = type === "cache" ? engine.files(container).find(bytesOf(target)) : undefined
        if (after?.type === "folder") caches.set(id, after)
      }
    yield* engine.request({ op: "remove", containerId, volumes: true })
    if (exitCode !== 0) {
      return yield* Effect.fail({ message: `process ${command} did not complete successfully: exit code: ${exitCode}` })
    }
    const targets = mounts.map(({ target }) => bytesOf(`/${partsOf(target).join("/")}`))
    const isMounted = (path: string) => files.has(path) || targets.some((one) => path.startsWith(`${one}/`))
    const kept = new Map<string, Entry | undefined>()
    yield* inTurns(each(changes, ([path, change]) => isMounted(path) || kept.set(path, change)))
    return kept
  }).pipe(
    Effect.mapError(({ message }) => failureAt(instruction, message)),
    Effect.tapError(({ message }) => Effect.sync(() => vertex.end(message))),
  )

/** Puts an entry with all that is in it at a path. */
function* add(files: Map<string, Entry>, target: string, entry: Entry): Work<void> {
  const parts = partsOf(bytesOf(target))
  const path = `/${parts.join("/")}`
  files.set(path, entry.type === "folder" ? { ...entry, entries: new Map() } : entry)
  if (entry.type === "folder") yield* each(walk(entry, path), ([inner, one]) => files.set(inner, one))
}

const contentOf = (
  { client, context, caches, engine }: StageBuild,
  stages: ReadonlyArray<StageState>,
  { type, id, source, from, required }: Mount,
): Effect.Effect<Entry | undefined, BuildFailure> =>
  Effect.gen(function* () {
    switch (type) {
      case "cache":
        return caches.get(id) ?? folder()
      case "tmpfs":
        return folder({ mode: 0o1777 })
      case "secret": {
        const name = id || source.replace(/^.*\//, "")
        const asked = client.call("/moby.buildkit.secrets.v1.Secrets/GetSecret", encode(SecretRequest, { id: name }))
        const answer = yield* Effect.option(asked)
        if (answer._tag === "None")
          return required ? yield* Effect.fail({ message: `secret ${name}: not found` }) : undefined
        return file(Buffer.from(decode(SecretResponse, answer.value).data).toString("latin1"), { mode: 0o400 })
      }
      case "bind": {
        const stage =
          stages.find(({ name }) => name === from?.toLowerCase()) ??
          stages[/^\d+$/.test(from ?? "") ? Number(from) : -1]
        const root: Folder | undefined = from === undefined ? context : engine.imageFiles(stage?.id ?? "")
        const found = root && filesIn(root).find(bytesOf(`/${partsOf(source).join("/")}`))
        if (found) return found
        return yield* Effect.fail({ message: `failed to calculate checksum of ref: "/${source}": not found` })
      }
      case "ssh": {
        // Nothing in a simulation uses SSH: the client is only asked whether it has the key.
        const agent = encode(SecretRequest, { id: id || "default" })
        const asked = yield* Effect.result(client.call("/moby.sshforward.v1.SSH/CheckAgent", agent))
        return required && asked._tag === "Failure" ? yield* Effect.fail(asked.failure) : undefined
      }
      default:
        return yield* Effect.fail({ message: `unsupported mount type ${JSON.stringify(type)}` })
    }
  })
