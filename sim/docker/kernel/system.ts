import type { Instant, Millis } from "../../../core/instant.ts"
import type { Ulimit } from "../../../core/model/container-spec.ts"
import type { Random } from "../../../core/random.ts"
import type { NetworkSandbox } from "../engine/networks/sandbox.ts"
import type { FileSystem, User } from "../files/file-system.ts"
import type { Quota } from "../files/quota.ts"
import type { UnknownFiles } from "../files/unknown-files.ts"
import type { OpenFile } from "./open-file.ts"
import type { PortTable } from "./socket.ts"

/**
 * A process as a coroutine. To block, it yields its wake-up time, or undefined to wait until it is woken. It may be
 * woken early, so it must check its condition again.
 */
export type Run<A> = Generator<Instant | undefined, A, void>

/** What a new process begins with. */
export interface ProcessOptions {
  readonly argv: ReadonlyArray<string>
  readonly env: ReadonlyMap<string, string>
  readonly directory: string
  readonly user: User
  readonly descriptors: ReadonlyMap<number, OpenFile>
  /** Whether the process runs its parent's program. */
  readonly isFork?: boolean
}

/** The kernel as its processes, of type P, see it. */
export interface System<P> {
  /** The monotonic time, for sleeps and timeouts. */
  readonly now: Instant
  /** The time for dates and timestamps. It jumps when the host's clock is set. */
  readonly wallClock: Instant
  /** The engine's present time. */
  readonly clock: Instant
  readonly random: Random
  readonly files: FileSystem
  readonly hostname: string
  readonly ulimits: ReadonlyArray<Ulimit>
  readonly network: NetworkSandbox | undefined
  readonly cpus: number
  readonly memory: number
  readonly memoryLimit: number
  /** The memory that the interpreters in all containers of the host may hold together. */
  readonly heap: Quota | undefined
  readonly processes: ReadonlyArray<P>
  /** False if the real container may have files that this one lacks. A missing script is then not an error. */
  readonly hasAllFiles: boolean
  readonly unknownFiles: UnknownFiles
  /** Each server's configured port, by process. Undefined means the image's default ports. */
  readonly serverPorts: Map<number, number | undefined>
  /** The stand-in for a program that is not simulated. */
  readonly unsimulated: LoadedProgram<P>["program"]
  /** The program for which a placeholder server runs. */
  standsFor: string | undefined
  readonly ports: PortTable
  /** The ports at which the container's processes listen, and those of a server that has no socket. */
  readonly listeningPorts: ReadonlyArray<{ readonly address: string; readonly port: number }>
  readonly policy: Policy
  /** Whether a part of the container's server that is not simulated may listen at any port. */
  hasUnknownPorts: boolean
  readonly isBuildStep: boolean
  readonly host: HostAccess | undefined
  /** Whether there is room for another process. */
  readonly canFork: boolean
  ready(process: P, isRemote?: boolean): void
  wakeAt(at: Instant, process: P): void
  create(parent: P | undefined, options: ProcessOptions): P
  load(process: P, argv: ReadonlyArray<string>): LoadedProgram<P>
  which(process: P, name: string): string
  kill(sender: P, pid: number, signal: number): void
  deliver(process: P, signal: number): void
  exit(process: P, exitCode: number): void
  listen(port: number | true): void
  stopExitCode(signal: number): number
  timeToOverflow(process: P): Millis | undefined
  outOfMemory(process: P): void
}

/** What a command line runs, with the words that it gets. */
export interface LoadedProgram<P> {
  readonly program: (process: P, args: ReadonlyArray<string>) => Run<number>
  readonly argv: ReadonlyArray<string>
}

/** What a container can access on its simulated host. */
export interface HostAccess {
  /** The host's namespaces, with `--pid host`. */
  readonly namespaces?: {
    readonly hostname: string
    readonly files: () => FileSystem
    readonly processes: () => ReadonlyArray<readonly [pid: number, command: string]>
  }
  /** The host's engine, if its socket is mounted. Labels are "key=value", and all have to match. */
  readonly engine?: { readonly removeLabelled: (labels: ReadonlyArray<string>) => void }
}

/** How a container's programs deal with what the simulation cannot know. */
export interface Policy {
  /** Whether the container has everything that its real counterpart has, so that its errors are real ones. */
  readonly isExact: boolean
  /** Whether what is not simulated is reported and counts as done, so that no correct task fails because of it. */
  readonly skipsGaps: boolean
}
