import type { TlsOptions } from "../nodes/engine/client/client.ts"
import type { Engine } from "./engine-client.ts"
import type { CliError } from "./errors.ts"

/** The user of a long operation, who sees its progress and answers its questions. */
export interface User {
  /** Writes progress and results. Bytes are what a container wrote, and need not be text. */
  out(text: string | Uint8Array): void
  /** Writes a warning. */
  err(text: string | Uint8Array): void
  /** Resolves when `out` and `err` can take more. If this is absent, they always can. */
  readonly drained?: (() => Promise<void>) | undefined
  /** Asks the user whether to continue. */
  confirm(question: string): Promise<boolean>
  /** Calls back when the user wants to stop, until the returned function is called. */
  onInterrupt(act: () => void): () => void
}

export interface Clock {
  /** Milliseconds since the epoch. */
  now(): number
  sleep(milliseconds: number): Promise<void>
}

/** What an operation on one engine needs from its caller: a command line, or a rehearsal. */
export interface Caller extends User, Clock {
  readonly engine: Engine
  /** The engine's address; "" if it has none. */
  readonly host: string
  readonly tls?: TlsOptions | undefined
  /** The environment variables, which locate docker's configuration and registry credentials. */
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cwd: string
  /**
   * Whether a path is kept out of build contexts, whatever their .dockerignore says. Builds with buildx ignore this.
   */
  readonly isPrivate?: (path: string) => boolean
  /** The image that takes the place of a service's failed build. Builds with buildx ignore this. */
  readonly standInFor?: (service: string, error: CliError) => string
}

/** An object with some parts replaced or added. Lazy parts, such as the engine's client, stay lazy. */
export const overlay = <Whole extends object, Parts extends object>(whole: Whole, parts: Parts): Whole & Parts =>
  new Proxy(whole, { get: (target, key) => Reflect.get(Object.hasOwn(parts, key) ? parts : target, key) }) as Whole &
    Parts
