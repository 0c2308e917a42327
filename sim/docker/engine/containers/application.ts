import { pathsTo } from "../../../../core/files/entry.ts"
import type { Instant, Millis } from "../../../../core/instant.ts"
import type { FileSystem } from "../../files/file-system.ts"
import type { AppRequest, AppResponse } from "../../http/request.ts"
import type { Socket } from "../../kernel/socket.ts"
import type { NetworkSandbox } from "../networks/sandbox.ts"

/** The container that an application runs in. What outlasts a run is in its files. */
export interface AppHost {
  /** The wall clock of the container's host. */
  readonly now: Instant
  /** A time that ignores jumps of the wall clock. Default: `now`. */
  readonly monotonic?: Instant
  readonly hostname: string
  readonly env: ReadonlyMap<string, string>
  readonly files: FileSystem
  readonly network: NetworkSandbox | undefined
  /** Identifies this run of the container, for state that a restart loses. */
  readonly run?: object | undefined
  readonly server?: ServerRun | undefined
  /** Writes a line to the container's log. */
  readonly log?: (line: string) => void
}

/** A small built-in program that stands for an image. It answers requests, and does nothing in between. */
export type Application = (request: AppRequest, host: AppHost) => AppResponse

/** The running container of a server that keeps connections. */
export interface StreamHost {
  readonly host: () => AppHost
  /** The command lines of the container's processes, one after the other. */
  readonly argv: () => ReadonlyArray<string>
  readonly after: (delay_ms: Millis, act: () => void) => void
}

/** One run of a server's container. */
export interface ServerRun extends StreamHost {
  /** When the run began, by the `monotonic` clock. */
  readonly since: Instant
  readonly process: ServerProcess
}

/** A server's process. It outlasts a restart of the engine if its container runs on, as under live-restore. */
export interface ServerProcess {
  /** Called when the server is stopped, but not when it is killed or its host loses power. */
  onShutdown?: () => void
  /** Called when a new engine has taken the container over. The old engine's files and timers no longer work. */
  onResume?: (run: ServerRun) => void
}

/** Accepts a connection, and returns the function that receives its data. "" is the end of the data. */
export type Acceptor = (socket: Socket) => (data: string) => void

/** An application's own protocol on sockets. It is called once for each run of a container. */
export type StreamServer = (server: StreamHost) => Acceptor

export const text = (body: string, status = 200): AppResponse => ({
  status,
  body,
  headers: { "Content-Type": "text/plain" },
})

export const html = (body: string, status = 200, headers: Readonly<Record<string, string>> = {}): AppResponse => ({
  status,
  body,
  headers: { "Content-Type": "text/html; charset=utf-8", ...headers },
})

/**
 * Sends a request to another server by name. Without a port, the target is a container that is not a server. Undefined
 * if it is unreachable.
 */
export function ask(
  { network }: AppHost,
  name: string,
  port: number | undefined,
  request: AppRequest,
): AppResponse | undefined {
  const [address] = network?.resolve(name) ?? []
  const connection = address === undefined ? undefined : network?.connect(address, port)
  return connection?.state === "open" ? connection.server?.answer?.(request) : undefined
}

/** Reads a JSON value that an application keeps in a file. */
export function recall(files: FileSystem, path: string): unknown {
  const entry = files.find(path)
  if (entry?.type !== "file") return undefined
  try {
    return JSON.parse(entry.data)
  } catch {
    return undefined
  }
}

export function keep(files: FileSystem, path: string, value: unknown): void {
  for (const folder of pathsTo(path).slice(0, -1)) if (files.find(folder) === undefined) files.makeFolder(folder)
  files.write(path, JSON.stringify(value))
}
