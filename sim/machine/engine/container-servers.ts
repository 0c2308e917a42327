import type { Instant } from "../../../core/instant.ts"
import { applicationOf } from "../applications/applications.ts"
import { SystemError } from "../files/error.ts"
import type { FileSystem } from "../files/file-system.ts"
import { baseOf, envOf, hostnameOf, type SimulatedContainer } from "./container.ts"
import type { ContainerRuntime } from "./container-runtime.ts"
import type { Containers } from "./containers.ts"
import type { ImageStore } from "./image-store.ts"
import { listenerAt, localSandbox, publisherOf } from "./local-sandbox.ts"
import type { NetworkSandbox, Server } from "./sandbox.ts"

interface EngineParts {
  readonly containers: Containers
  readonly images: ImageStore
  readonly runtime: ContainerRuntime
  readonly now: () => Instant
  readonly files: (container: SimulatedContainer) => FileSystem
  /** The network of a task's container, if one is simulated. */
  readonly taskSandbox: ((container: SimulatedContainer) => NetworkSandbox) | undefined
}

/** The servers in an engine's containers: at which ports they accept connections, what they answer, and whom they reach. */
export class ContainerServers {
  readonly #engine: EngineParts

  constructor(engine: EngineParts) {
    this.#engine = engine
  }

  /**
   * Whether a container accepts connections at a port by now: at its image's own and those that its service publishes. An image of which neither
   * is known listens at every port.
   */
  listens(now: Instant, containerId: string, port: number, published: ReadonlyArray<number>): boolean {
    const { containers, images, runtime } = this.#engine
    const container = containers.get(containerId)
    if (container === undefined) return false
    if (runtime.serves(now, containerId, port)) return true
    if (!runtime.serves(now, containerId)) return false
    const image = images.get(container.ImageID)
    const { ports } = image ? images.behaviour(image) : {}
    return published.includes(port) || (ports?.includes(port) ?? published.length === 0)
  }

  /** What answers in a container, if an application does. */
  answering(container: SimulatedContainer | undefined): Pick<Server, "answer"> {
    const { now, runtime } = this.#engine
    const application = container && applicationOf(baseOf(container))
    if (container === undefined || application === undefined || !runtime.serves(now(), container.Id)) return {}
    return {
      answer: (request) => {
        const files = this.#engine.files(container)
        try {
          return application(request, {
            hostname: hostnameOf(container),
            env: envOf(container),
            files,
            network: this.sandbox(container),
          })
        } catch (error) {
          if (error instanceof SystemError) return { status: 500, body: `${error.message}\n` }
          throw error
        }
      },
    }
  }

  /** The container made by hand that listens behind a published port of this machine. */
  published(port: number): SimulatedContainer | undefined {
    const { containers, now } = this.#engine
    const found = publisherOf(containers.list(), port)
    return found && listenerAt({ containers, servers: this }, found.container, found.target, now())
  }

  /** The network of a container: the engine's own for one that was made by hand. Undefined: none is simulated. */
  sandbox(container: SimulatedContainer): NetworkSandbox | undefined {
    const { containers, files, now, taskSandbox } = this.#engine
    return container.Settings
      ? localSandbox(container, { containers, files, servers: this }, now)
      : taskSandbox?.(container)
  }
}
