import { createHash } from "node:crypto"
import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import * as Schema from "effect/Schema"
import { httpEngine } from "../../client/connection/http.ts"
import { daemonsFile } from "../../client/connection/up-folder.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { messageOf } from "../../core/thrown.ts"
import { drydockVersion } from "../../core/version.ts"
import { PrivateFileError, readPrivateFile, writePrivateFile } from "../../nodes/daemon/files/private-file.ts"

/** One daemon of a cluster on this machine. */
const Machine = Schema.Struct({
  name: Schema.String,
  role: Schema.Literals(["manager", "worker"]),
  /** The daemon's port on 127.0.0.1, on a host that has no other loopback addresses. */
  port: Schema.optionalKey(Schema.Number),
  /** The ID of the process that was started last. */
  pid: Schema.optionalKey(Schema.Number),
  /** The node ID; absent before the host has joined. */
  nodeId: Schema.optionalKey(Schema.String),
})
export interface Machine extends Schema.Schema.Type<typeof Machine> {}

export const State = Schema.Struct({
  format: Schema.Literal(1),
  release: Schema.optionalKey(Schema.String),
  engine: Schema.String,
  /** Whether the cluster belongs to one command. Its published ports then get free numbers on this host. */
  isTemporary: Schema.optionalKey(Schema.Literal(true)),
  machines: Schema.Array(Machine),
})
export interface State extends Schema.Schema.Type<typeof State> {}

/** State directory of a local cluster, with a data folder for each daemon. */
export class StateFolder {
  readonly path: string

  constructor(path: string) {
    this.path = resolve(path)
  }

  /** Reads the state. Returns undefined if there is no cluster, and throws CliError if there is something else. */
  read(): State | undefined {
    try {
      const advice = `Stop the remaining daemons, and remove ${this.path}`
      return readPrivateFile(this.#file, { format: 1, schema: State }, advice)
    } catch (error) {
      throw error instanceof PrivateFileError ? new CliError(error.message) : error
    }
  }

  /** Whether the folder is missing or empty. */
  isFree(): boolean {
    return !existsSync(this.path) || readdirSync(this.path).length === 0
  }

  /** Creates the folder. Returns the folders that it has created, the outermost first. */
  make(): ReadonlyArray<string> {
    const made: Array<string> = []
    for (let path = this.path; !existsSync(path) && path !== dirname(path); path = dirname(path)) made.unshift(path)
    try {
      // The folders are created one by one, because Node's recursive mkdir never returns in some places (/proc).
      for (const path of made) mkdirSync(path, { mode: 0o700 })
    } catch (error) {
      throw new CliError(`cannot create the state directory: ${messageOf(error)}`)
    }
    return made
  }

  /** Removes the folders that `make` created, as long as they are empty. */
  removeFolders(made: ReadonlyArray<string>): void {
    try {
      for (const path of [...made].reverse()) if (existsSync(path)) rmdirSync(path)
    } catch {
      // Somebody else has put something there since.
    }
  }

  write(state: State): void {
    writePrivateFile(this.#file, `${JSON.stringify({ ...state, release: drydockVersion }, undefined, 2)}\n`)
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true })
  }

  /** The data folder of one daemon. */
  dataDir(machine: string): string {
    return join(this.path, machine)
  }

  /** The socket of a host's API. */
  socketPath(machine: string): string {
    return join(this.path, `${machine}.sock`)
  }

  /** The socket of a host's API, as a value of DOCKER_HOST. */
  host(machine: string): string {
    return `unix://${this.socketPath(machine)}`
  }

  engine(machine: string): Engine {
    return httpEngine(this.host(machine), "drydock-up")
  }

  logFile(machine: string): string {
    return join(this.path, `${machine}.log`)
  }

  /**
   * A daemon's own address in 127.0.0.0/8. It is derived from the folder, so that two clusters are unlikely to collide.
   */
  address(index: number): string {
    const [a = 0, b = 0] = createHash("sha256").update(this.path).digest()
    return `127.${1 + (a % 250)}.${b}.${index + 1}`
  }

  get #file(): string {
    return join(this.path, daemonsFile)
  }
}
