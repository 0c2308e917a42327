import type * as Effect from "effect/Effect"
import type { Application, StreamServer } from "./engine/containers/application.ts"
import type { FileSystem } from "./files/file-system.ts"
import type { Process, Program, Run } from "./kernel/process.ts"
import { loadUserland } from "./load-userland.ts"
import type { LockStores } from "./lock-store.ts"

/** Everything the simulated engine knows about the software inside containers. `sim/programs/` implements it. */
export interface Userland {
  /** The simulated program with this name, if there is one. */
  knownProgram(name: string): Program | undefined
  /** Stands in for any program that is not simulated. */
  unsimulated(process: Process, args: ReadonlyArray<string>, ends?: boolean): Run<number>
  /** The simulated docker-init. */
  readonly init: Program
  applicationOf(image: string): Application | undefined
  streamServerOf(image: string): StreamServer | undefined
  /** Loads the simulated Redis and Postgres, for the tests of elections. */
  loadLockStores(): Promise<LockStores>
  /** Why nginx would reject one of its configuration files. */
  nginxMistake(path: string, text: string): string | undefined
  /** Offers the host's npm packages to builds and to mounted projects. */
  readonly npm: {
    readonly offerFolder: string
    readonly cacheFolder: string
    installsPackages(command: string): boolean
    offerFor(command: string, files: FileSystem, directory: string, below?: string): Effect.Effect<string>
    installedIn(folder: string, files: FileSystem, project: string): Effect.Effect<string>
  }
}

let current: Userland | undefined

/**
 * The userland, which is loaded at its first use, such as when a container runs a program or a client connects to one.
 */
export function userland(): Userland {
  current ??= loadUserland<Userland>()
  return current
}

/** Sets the userland, for tests, which run from source and cannot `require` it. */
export function useUserland(given: Userland): void {
  current = given
}
