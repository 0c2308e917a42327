import type { Instant, Millis } from "../../../../core/instant.ts"
import type { NetworkView } from "../../../../nodes/network/view.ts"
import { SystemError } from "../../files/error.ts"
import type { FileSystem } from "../../files/file-system.ts"
import type { AppRequest, AppResponse } from "../../http/request.ts"
import { contentsOf } from "../../images/contents.ts"
import { isLoopback, Socket } from "../../kernel/socket.ts"
import { userland } from "../../userland.ts"
import type { ImageStore } from "../images/image-store.ts"
import { listenerAt, localSandbox, networkOwner, publisherOf } from "../networks/local-sandbox.ts"
import { withOverlays } from "../networks/overlay-sandbox.ts"
import type { ConnectToHost, NetworkSandbox, Server } from "../networks/sandbox.ts"
import { pairOf } from "../options.ts"
import {
  type AppHost,
  type Application,
  type ServerProcess,
  type ServerRun,
  type StreamServer,
  text,
} from "./application.ts"
import { baseOf, envOf, hostnameOf, type SimulatedContainer } from "./container.ts"
import type { ContainerRun, RuntimeEvent } from "./container-run.ts"
import type { ContainerRuntime } from "./container-runtime.ts"
import type { Containers } from "./containers.ts"
import { isPlaceholder } from "./gaps.ts"
import { hasKnownPorts, standInPortsLabel } from "./policy.ts"
import { redisStackArguments } from "./server-settings.ts"

interface EngineParts {
  readonly containers: Containers
  readonly images: ImageStore
  readonly runtime: ContainerRuntime
  /** The time, also between the engine's steps. */
  readonly clock: () => Instant
  readonly wallOffset: (() => Millis) | undefined
  readonly after: (delay_ms: Millis, item: RuntimeEvent) => void
  readonly files: (container: SimulatedContainer) => FileSystem
  /** The network of a task's container, if one is simulated. */
  readonly taskSandbox: ((container: SimulatedContainer) => NetworkSandbox) | undefined
  readonly view: () => NetworkView | undefined
  readonly connectToHost: ConnectToHost | undefined
}

/** The address from which a connection to a published port seems to come. */
const gateway = "172.17.0.1"

/**
 * The application that responds in place of a user's own program that cannot run. It responds with 501, so that the
 * program does not pass for working. Requests from loopback get 200, so that the container's health check passes and
 * other services start.
 */
const standIn = (
  { Base, Name }: SimulatedContainer,
  program: string | undefined,
  from: string,
): Application | undefined =>
  Base === undefined || program === undefined
    ? undefined
    : (_, { hostname }) =>
        text(
          `${program} is not simulated, so ${Name} (${hostname}) cannot give its answer.\n`,
          isLoopback(from) ? 200 : 501,
        )

/** Responds with the container's names and the request, which shows what a proxy forwards. */
function whoami(
  { hostname, name }: Pick<Server, "hostname" | "name">,
  { method, path, headers = {} }: AppRequest,
): AppResponse {
  const lines = Object.entries(headers).map(([key, value]) => `${key}: ${value}\r\n`)
  return text(`Hostname: ${hostname}\nName: ${name}\n${method} ${path} HTTP/1.1\r\n${lines.join("")}\r\n`)
}

/** The servers in an engine's containers: at which ports they accept connections, what they answer, and whom they reach. */
export class ContainerServers {
  readonly #engine: EngineParts
  /** The connections of outside clients in recordings before version 3. */
  readonly #visitors = new Map<string, Socket>()

  constructor(engine: EngineParts) {
    this.#engine = engine
  }

  /**
   * Whether a container accepts connections at a port by now: at its image's own and, if it may have others, those that
   * its service publishes. An image of which neither is known listens at every port.
   */
  listens(now: Instant, containerId: string, port: number, published: ReadonlyArray<number>, from = gateway): boolean {
    const { containers, images, runtime } = this.#engine
    const container = containers.get(containerId)
    if (container === undefined || runtime.run(containerId)?.isHung) return false
    const given = container.Request.labels[standInPortsLabel]
    if (given !== undefined)
      return runtime.works(now, containerId) && (given === "*" || given.split(",").includes(String(port)))
    if (runtime.serves(now, containerId, port) || runtime.kernel(containerId)?.ports.find(port, from)) return true
    if (!runtime.serves(now, containerId)) return false
    const chosen = [...(runtime.kernel(containerId)?.serverPorts.values() ?? [])]
    if (chosen.includes(port)) return true
    if (chosen.length > 0 && !chosen.includes(undefined)) return false
    const image = images.get(container.ImageID)
    const { ports } = image ? images.behaviour(image) : {}
    const kernel = runtime.kernel(containerId)
    if (kernel?.hasUnknownPorts) return true
    if (container.IsStrict && ports && !kernel?.standsFor && hasKnownPorts(container)) return ports.includes(port)
    return published.includes(port) || (ports?.includes(port) ?? published.length === 0)
  }

  /** Whether a container's program has stopped working without exiting. */
  isHung(containerId: string): boolean {
    const { containers, runtime } = this.#engine
    return runtime.run(containerId)?.isHung === true || containers.get(containerId)?.Defect === "hangs"
  }

  /** The request handler of a container's application, if it has one. */
  answering(container: SimulatedContainer | undefined, from = gateway): Pick<Server, "answer"> {
    const { clock, runtime } = this.#engine
    const application =
      container &&
      (userland().applicationOf(baseOf(container)) ?? standIn(container, runtime.kernel(container.Id)?.standsFor, from))
    if (container === undefined || application === undefined || !runtime.serves(clock(), container.Id)) return {}
    return {
      answer: (request) => {
        try {
          return application(request, this.#hostOf(container))
        } catch (error) {
          if (error instanceof SystemError) return { status: 500, body: `${error.message}\n` }
          throw error
        }
      },
    }
  }

  /** The server that accepts connections on a container's port. */
  at(container: SimulatedContainer, port: number | undefined, from = gateway): Server {
    const { runtime, clock } = this.#engine
    const names = { hostname: hostnameOf(container), name: container.Name }
    if (container.Request.labels[standInPortsLabel] !== undefined) return names
    const run = runtime.run(container.Id)
    const listener = port === undefined || run?.isHung ? undefined : run?.kernel?.ports.find(port, from)
    if (listener) return { ...names, open: () => listener.connect(from) }
    const protocol = run?.serves(clock()) && userland().streamServerOf(baseOf(container))
    return {
      ...names,
      ...(container.Settings &&
        (/whoami/.test(baseOf(container))
          ? { answer: (request) => whoami(names, request) }
          : { standsFor: baseOf(container) })),
      ...this.answering(container, from),
      ...(run && protocol && { open: () => this.#open(container, run, protocol) }),
    }
  }

  /** Records that a client tries to connect to a container. */
  noteClient(containerId: string, from = gateway): void {
    const run = this.#engine.runtime.run(containerId)
    if (run && !isLoopback(from)) run.askedAt = this.#engine.clock()
  }

  /**
   * Whether a container has had a client since then, and could not answer as its real program would. An injected fault
   * does not count.
   */
  isAskedPlaceholder(container: SimulatedContainer, since: Instant): boolean {
    const run = this.#engine.runtime.run(container.Id)
    if (run === undefined || run.askedAt < since || run.isHung || container.Defect !== undefined) return false
    // A rehearsal knows which ports are open, and its checks ask no more than that.
    if (container.Request.labels[standInPortsLabel] !== undefined) return false
    const image = baseOf(container)
    return isPlaceholder(run) && !userland().applicationOf(image) && !userland().streamServerOf(image)
  }

  /** Replays the connection of an outside client. What it receives is dropped. */
  connect(id: string, containerId: string, port: number): void {
    const container = this.#engine.containers.get(containerId)
    const socket = container && this.at(container, port).open?.()
    if (socket === undefined) return
    this.#visitors.set(id, socket)
    socket.receive(() => {})
  }

  /** Sends data from an outside client. "" is its half-close. */
  send(id: string, data: string): void {
    if (data === "") this.#visitors.get(id)?.shutDown()
    else this.#visitors.get(id)?.send(data)
  }

  disconnect(id: string): void {
    this.#visitors.get(id)?.close()
    this.#visitors.delete(id)
  }

  #open(container: SimulatedContainer, run: ContainerRun, protocol: StreamServer): Socket {
    run.server ??= { sockets: new Set(), accept: protocol(this.#serverOf(container, run)) }
    const { sockets, accept } = run.server
    const [client, socket] = Socket.pair()
    const take = accept(socket)
    sockets.add(socket)
    socket.receive((data) => {
      if (data === "") sockets.delete(socket)
      if (run.paused) run.paused.push({ kind: "call", act: () => take(data), id: container.Id, run: run.number })
      else take(data)
    })
    return client
  }

  #serverOf(container: SimulatedContainer, run: ContainerRun): ServerRun {
    const { Command = [], Args = [], Image = "" } = container.Request.spec.ContainerSpec ?? {}
    const command = [...Command, ...Args]
    return {
      host: () => this.#hostOf(container),
      argv: () => [
        ...(run.kernel?.processes.flatMap(({ argv }) => argv) ?? []),
        ...command,
        ...redisStackArguments(Image, command, () => this.#hostOf(container).env),
      ],
      after: (delay_ms, act) => this.#engine.after(delay_ms, { kind: "call", act, id: container.Id, run: run.number }),
      since: run.since,
      process: run.process,
    }
  }

  /** Gives a container that has run on without an engine the server's process that it had. */
  resume(container: SimulatedContainer, process: ServerProcess | undefined): void {
    const run = this.#engine.runtime.run(container.Id)
    if (run === undefined || process === undefined) return
    run.process = process
    process.onResume?.(this.#serverOf(container, run))
  }

  #hostOf(container: SimulatedContainer): AppHost {
    const { clock, wallOffset, files } = this.#engine
    const run = this.#engine.runtime.run(container.Id)
    return {
      now: clock() + (wallOffset?.() ?? 0),
      monotonic: clock(),
      hostname: hostnameOf(container),
      env: new Map([...contentsOf(baseOf(container)).env.map(pairOf), ...envOf(container)]),
      files: files(container),
      network: this.sandbox(container),
      run,
      server: run && this.#serverOf(container, run),
      log: (line) => {
        const number = this.#engine.runtime.run(container.Id)?.number
        const print = { stream: "stderr", data: `${line}\n` } as const
        if (number !== undefined) this.#engine.after(0, { kind: "print", print, id: container.Id, run: number })
      },
    }
  }

  /** The container that listens behind a published port of this machine. */
  published(port: number): SimulatedContainer | undefined {
    const { containers, clock } = this.#engine
    const found = publisherOf(containers.list(), port)
    return found && listenerAt({ containers, servers: this }, found.container, found.target, clock())
  }

  /** A container's network, which for a standalone container is the engine's own. Undefined if none is simulated. */
  sandbox(container: SimulatedContainer): NetworkSandbox | undefined {
    const { containers, clock, taskSandbox, connectToHost, view } = this.#engine
    if (container.Settings === undefined) return taskSandbox?.(container)
    const local = localSandbox(container, { containers, servers: this }, clock, connectToHost)
    const owner = networkOwner(container.Settings.HostConfig.NetworkMode, containers.list()) ?? container
    const present = (): SimulatedContainer => containers.get(owner.Id) ?? owner
    return taskSandbox ? withOverlays(local, { container: present, view, taskSandbox }) : local
  }
}
