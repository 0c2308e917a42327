import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { apiError } from "../../core/errors.ts"
import { complete } from "../../core/work.ts"
import type { HostFolders } from "../../nodes/api/backend.ts"
import { secretsOfTask } from "../../nodes/diagnosis/log-lines.ts"
import { EventLog } from "../../nodes/engine/event-log.ts"
import { why } from "../../nodes/manager/history/why.ts"
import type { Why } from "../../nodes/protocol/history.ts"
import { factsOf } from "../cluster/problems.ts"
import type { SimulatedGateway } from "../docker/api/local-engine.ts"
import { statusOfLookup } from "../docker/engine/images/registry-condition.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import type { ClusterRequests } from "./cluster-requests.ts"
import { localEngineOf } from "./local-engine.ts"
import { localViewOf } from "./local-view.ts"
import { SimulatedNodes } from "./simulated-nodes.ts"
import { withPlaceholders } from "./why-placeholders.ts"

/** The gateways behind the Engine APIs of the simulated hosts. */
export class HostGateways {
  readonly #world: World
  readonly #requests: ClusterRequests
  readonly #nodes: SimulatedNodes
  readonly #gateways = new WeakMap<Host, SimulatedGateway>()
  readonly #events = new Map<Host, EventLog>()
  /** The use of real folders. All hosts share this record, because images and volumes move between them. */
  readonly #hostFolders: HostFolders = { areMounted: false }

  constructor(world: World, requests: ClusterRequests) {
    this.#world = world
    this.#requests = requests
    this.#nodes = new SimulatedNodes(world, (host) => this.gateway(host))
    world.listen((host, message) => this.#eventsOf(host).add(message))
    world.observe((host, output) => {
      if (output.type === "applied") this.#eventsOf(host).applied(world.now, output.index, output.changes)
    })
  }

  /** A host's gateway. It is always the same object, because it keeps the host's execs. */
  gateway(host: Host): SimulatedGateway {
    const gateway = this.#gateways.get(host) ?? this.#create(host)
    this.#gateways.set(host, gateway)
    return gateway
  }

  /** Adds what only a simulation knows to a manager's answer: why a host is lost, which port is closed, and what is a placeholder. */
  #explain({ manager }: Host, name: string, answered: Why): Why {
    const facts = manager && factsOf(this.#world, manager.store)
    const knowsMore = facts?.hosts?.size || facts?.closedPorts?.size
    const exact = knowsMore ? Result.getOrUndefined(complete(why(facts, name))) : undefined
    return withPlaceholders(this.#world, name, exact ?? answered)
  }

  #create(host: Host): SimulatedGateway {
    return {
      request: (request) => {
        const answer = this.#requests.request(host, request)
        const name = request.op === "why" ? request.name : undefined
        if (name === undefined) return answer
        // Answers lose their type on the way between hosts.
        return Effect.map(answer, (found) => this.#explain(host, name, found as Why))
      },
      local: () => localViewOf(this.#world, host),
      engine: localEngineOf(this.#requests, host, this.#hostFolders),
      tryPort: (port) => {
        const { tryPort } = this.#world
        return tryPort ? Effect.promise(() => tryPort(port)) : Effect.succeed(undefined)
      },
      hostFolders: this.#hostFolders,
      events: this.#eventsOf(host),
      secretsOfTask: (id) => secretsOfTask(host.manager?.store, id),
      logs: (selector, options) => this.#requests.logs(host, selector, options),
      swarm: this.#requests.swarm(host),
      uploads: this.#requests.uploads(host),
      nodes: this.#nodes.accessFrom(host),
      linkTo: (nodeId) => this.#nodes.link(host, nodeId),
      digest: (image, auth) =>
        Effect.suspend(() => {
          const refused = host.engine.pullError(image, auth)
          return refused === undefined
            ? Effect.succeed(host.engine.digest(image, auth))
            : Effect.fail(apiError(statusOfLookup(refused), refused))
        }),
    }
  }

  #eventsOf(host: Host): EventLog {
    const log = this.#events.get(host) ?? new EventLog()
    this.#events.set(host, log)
    return log
  }
}
