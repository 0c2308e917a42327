import { execFile } from "node:child_process"
import { existsSync } from "node:fs"
import { chmod, chown, mkdir, readdir, rm, writeFile } from "node:fs/promises"
import { isAbsolute, join, posix } from "node:path"
import { promisify } from "node:util"
import * as Effect from "effect/Effect"
import type { FileTarget } from "../../../core/model/container-spec.ts"
import { reporting } from "../../../core/unexpected.ts"
import type { ContainerRequest } from "../engine.ts"
import type { Owner } from "../project-files/volume-files.ts"
import { missingReference } from "../references.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { FileMount } from "./create-body.ts"
import { EngineError } from "./error.ts"
import { mountTmpfs } from "./files-folder.ts"

export const missingSource = "bind source path does not exist"

/**
 * The secrets and configs of the node's containers. Each task has a folder on a tmpfs, whose files are mounted
 * read-only into the container one by one, as in Swarm. They outlive this process, as the containers do.
 */
export class TaskFiles {
  readonly #folder: string
  readonly #warn: (message: string) => void
  /**
   * The mount of the tmpfs that is in progress. Callers share it, because a second mount would hide the files on the
   * first.
   */
  #mounting: Promise<void> | undefined
  #hasWarned = false
  readonly #creating = new Set<string>()
  /** The folders that each running sweep keeps. */
  readonly #sweeps = new Set<Set<string>>()

  constructor(folder: string, warn: (message: string) => void) {
    this.#folder = folder
    this.#warn = warn
  }

  /** Writes a container's files, replacing those of an earlier container with its name. `root` finds the host's IDs of the container's root. */
  write(
    request: ContainerRequest,
    root: Effect.Effect<Owner, EngineError>,
  ): Effect.Effect<ReadonlyArray<FileMount>, EngineError> {
    const missing = missingReference(request.spec.ContainerSpec, request)
    if (missing !== undefined) return Effect.fail(new EngineError({ message: missing, status: 400 }))
    const files = wantedFiles(request)
    if (files.length === 0) return Effect.succeed([])
    const folder = this.#of(request.name)
    return Effect.flatMap(root, (shift) =>
      Effect.tryPromise({
        try: async () => {
          await this.#mount()
          await rm(folder, { recursive: true, force: true })
          await mkdir(folder, { recursive: true, mode: 0o700 })
          return await Promise.all(files.map((file, number) => writeOne(join(folder, String(number)), file, shift)))
        },
        catch: (error) => new EngineError({ message: `error injecting secret: ${String(error)}`, status: 500 }),
      }),
    )
  }

  /**
   * Gives a container's files its SELinux label, without which it may not read them. As in Docker, a failure is only
   * logged.
   */
  relabel(containerName: string, mountLabel: string): Effect.Effect<void> {
    return Effect.promise(async () => {
      await promisify(execFile)("chcon", ["-R", "--", mountLabel, this.#of(containerName)]).catch((error: unknown) =>
        this.#warn(`cannot set the SELinux label of the secrets and configs of ${containerName}: ${String(error)}`),
      )
    })
  }

  /** Adds the likely cause to an engine's error if the engine cannot find files that this daemon has written. */
  explained(error: EngineError): EngineError {
    if (!error.message.includes(`${missingSource}: ${this.#folder}/`)) return error
    const message = `${error.message}: the engine does not see the daemon's mounts, see 'drydock daemon --check'`
    return new EngineError({ message, status: 400 })
  }

  /** Whether the container mounts a file that is missing. A reboot empties the tmpfs. */
  areLost({ Mounts }: ContainerInspect): boolean {
    return (Mounts ?? []).some(({ Source = "" }) => Source.startsWith(`${this.#folder}/`) && !existsSync(Source))
  }

  remove(containerName: string): Effect.Effect<void> {
    return Effect.promise(() =>
      rm(this.#of(containerName), { recursive: true, force: true }).catch(
        reporting("cannot remove a task's secrets and configs"),
      ),
    )
  }

  /**
   * Protects a container's files from every sweep that overlaps its creation, and whose list may therefore lack the
   * container.
   */
  whileCreating<A, E>(containerName: string, create: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const name = folderName(containerName)
    return Effect.suspend(() => {
      for (const kept of [this.#creating, ...this.#sweeps]) kept.add(name)
      return create
    }).pipe(Effect.ensuring(Effect.sync(() => this.#creating.delete(name))))
  }

  /** Removes the files of the containers that are gone. `list` gets the names of all that exist. */
  sweep<E>(list: Effect.Effect<ReadonlyArray<string>, E>): Effect.Effect<void, E> {
    return Effect.suspend(() => {
      const kept = new Set(this.#creating)
      this.#sweeps.add(kept)
      return Effect.flatMap(list, (names) => {
        for (const name of names) kept.add(folderName(name))
        return this.#keepOnly(kept)
      }).pipe(Effect.ensuring(Effect.sync(() => this.#sweeps.delete(kept))))
    })
  }

  #keepOnly(kept: ReadonlySet<string>): Effect.Effect<void> {
    return Effect.promise(async () => {
      for (const name of (await readdir(this.#folder).catch(reporting("cannot list secrets and configs", "ENOENT"))) ??
        [])
        if (!kept.has(name))
          await rm(join(this.#folder, name), { recursive: true, force: true }).catch(
            reporting("cannot remove leftover secrets and configs"),
          )
    })
  }

  /** Mounts the tmpfs. Where that fails, the files are written all the same, readable only by the daemon's user. */
  #mount(): Promise<void> {
    this.#mounting ??= mountTmpfs(this.#folder)
      .catch((error: unknown) => {
        if (this.#hasWarned) return
        this.#hasWarned = true
        this.#warn(`secrets may be kept on disk in ${this.#folder}: no tmpfs can be mounted there (${String(error)})`)
      })
      .finally(() => {
        this.#mounting = undefined
      })
    return this.#mounting
  }

  #of(containerName: string): string {
    return join(this.#folder, folderName(containerName))
  }
}

const folderName = (containerName: string): string => encodeURIComponent(containerName)

interface WantedFile {
  readonly target: string
  readonly file: FileTarget
  /** The file's content, in base 64. */
  readonly data: string
}

/** The files of the spec's references. A reference without a target has no file. */
function wantedFiles({ spec, secrets = [], configs = [] }: ContainerRequest): ReadonlyArray<WantedFile> {
  const files: Array<WantedFile> = []
  const container = spec.ContainerSpec ?? {}
  for (const { SecretID, File } of container.Secrets ?? []) {
    const secret = secrets.find(({ id }) => id === SecretID)
    if (File === undefined || secret === undefined) continue
    files.push({ target: targetOf("/run/secrets", File.Name), file: File, data: secret.spec.Data ?? "" })
  }
  for (const { ConfigID, File } of container.Configs ?? []) {
    const config = configs.find(({ id }) => id === ConfigID)
    if (File === undefined || config === undefined) continue
    files.push({ target: targetOf("/", File.Name), file: File, data: config.spec.Data ?? "" })
  }
  // An engine refuses two mounts at one path. In Swarm the service's own mount wins, then the later file.
  const byTarget = new Map(files.map((file) => [posix.resolve(file.target), file]))
  for (const { Target = "" } of container.Mounts ?? []) byTarget.delete(posix.resolve("/", Target))
  return [...byTarget.values()]
}

const targetOf = (folder: string, name: string): string => (isAbsolute(name) ? name : posix.join(folder, name))

async function writeOne(source: string, { target, file, data }: WantedFile, shift: Owner): Promise<FileMount> {
  await writeFile(source, Buffer.from(data, "base64"), { mode: 0o600 })
  await chown(source, shift.uid + numeric(file.UID), shift.gid + numeric(file.GID))
  await chmod(source, unixMode(file.Mode))
  return { source, target }
}

/** Converts Go's os.FileMode to a Unix mode. Go has setuid, setgid and sticky in bits 23, 22 and 20. */
const unixMode = (mode: number): number =>
  (mode & 0o777) | (mode & (1 << 23) ? 0o4000 : 0) | (mode & (1 << 22) ? 0o2000 : 0) | (mode & (1 << 20) ? 0o1000 : 0)

function numeric(id: string): number {
  const number = Number(id === "" ? "0" : id)
  if (!Number.isInteger(number) || number < 0) throw new Error(`strconv.Atoi: parsing "${id}": invalid syntax`)
  return number
}
