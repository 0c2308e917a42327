import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { newId } from "../../../core/id.ts"
import { orReport } from "../../../core/or-report.ts"
import type { Random } from "../../../core/random.ts"
import type { NetworkDriver } from "../../network/driver/driver.ts"
import type { Endpoint } from "../../network/record.ts"
import { type AttachmentRequest, attachTimedOut, type RefusedAttachment } from "../../protocol/dispatcher.ts"
import type { ContainerEndpoint, ContainerInspect, ContainerListItem } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import { replaceEndpoint } from "./endpoints.ts"
import { EngineError } from "./error.ts"
import { hasExited, type NetworkLease, type Networks, taskLabel } from "./networks.ts"

/** How long the managers may take to give a container its address. It is the same as in Swarm. */
const attach_ms = 20_000
const retry_ms = 1_000
const inspections_max = 16
/** How long a running container may wait for its former address before it gets another. */
const reclaim_ms = 3_000

/**
 * An endpoint's driver option: "fixed" if the user chose the address, "any" if the managers did. Endpoints of 0.4.0
 * lack it, and keep their addresses until the container is removed.
 */
export const addressOption = "drydock.address"

export interface AttachmentsOptions {
  readonly nodeId: string
  readonly docker: DockerClient
  readonly networks: Networks
  readonly driver: NetworkDriver
  readonly random: Random
  /** Starts work that ends with the engine's scope. */
  readonly fork: (work: Effect.Effect<void>) => void
  /** Whether a container is a task's. */
  readonly isTask: (containerId: string) => boolean
  /** Reports to the agent all addresses that standalone containers need. */
  readonly report: (requests: ReadonlyArray<AttachmentRequest>) => void
}

interface Pending {
  readonly request: AttachmentRequest
  readonly settle: (endpoint: Endpoint | RefusedAttachment) => void
}

/**
 * Standalone containers on the cluster's networks, as `docker run` creates them. Their addresses come from the
 * managers. As in Docker, a container frees its addresses when it exits, and gets new ones when it starts again.
 */
export class Attachments {
  readonly #options: AttachmentsOptions
  /** The requests of containers that are being created or started, by ID. */
  readonly #pending = new Map<string, Pending>()
  /** The requests of existing containers. Undefined until it is known which addresses the node has. */
  #existing: ReadonlyArray<AttachmentRequest> | undefined
  /** The running containers, by ID, each with a description of the networks for which its rules were last set up. */
  #started = new Map<string, string>()
  /** The IDs of the running containers whose network set-up has not succeeded yet. */
  #unfinished = new Set<string>()
  #isRetryDue = false
  /** Running containers that wait for their former addresses. */
  readonly #reclaiming = new Set<string>()
  /** The number of endpoints at the last refresh, including those of exited containers. */
  #endpoints = 0
  /** Exited containers that have freed their addresses. There can be thousands, so they are not inspected again. */
  #freed = new Set<string>()
  readonly #lock = Semaphore.makeUnsafe(1)

  constructor(options: AttachmentsOptions) {
    this.#options = options
  }

  /**
   * Asks the managers for a container's address on a network, and creates the network's bridge. Returns undefined if
   * networks do not span hosts, or the cluster has no such network. The container keeps the address if it is on the
   * network when the lease is released. Otherwise the address is given back.
   */
  attach(asked: Omit<AttachmentRequest, "id">): Effect.Effect<NetworkLease | undefined, EngineError> {
    const { driver, networks, random } = this.#options
    const request = { ...asked, id: newId(random) }
    const withdraw = (): void => this.#withdraw(request.id)

    const granted: Effect.Effect<Endpoint | RefusedAttachment> = Effect.callback((resume) => {
      this.#pending.set(request.id, { request, settle: (answer) => resume(Effect.succeed(answer)) })
      this.#report()
    })

    const late = new EngineError({ message: attachTimedOut, status: 500 })
    return granted.pipe(
      Effect.timeoutOrElse({ duration: attach_ms, orElse: () => Effect.fail(late) }),
      Effect.flatMap((answer): Effect.Effect<NetworkLease | undefined, EngineError> => {
        if ("status" in answer)
          return answer.status === 404 ? Effect.succeed(undefined) : Effect.fail(new EngineError(answer))
        const network = driver.view.network(answer.networkId)
        if (network === undefined || driver.bridge(network.ID) === undefined) return Effect.succeed(undefined)
        const { ID: id, Spec: spec } = network
        return networks.hold({
          id,
          name: spec.Name,
          spec,
          aliases: [],
          addresses: [answer.address, answer.address6 ?? ""],
        })
      }),
      Effect.map((lease) => {
        if (lease === undefined) withdraw()
        const release = (): void => {
          lease?.release()
          this.#options.fork(Effect.andThen(this.refresh, Effect.sync(withdraw)))
        }
        return lease && { ...lease, release }
      }),
      Effect.onError(() => Effect.sync(withdraw)),
    )
  }

  /**
   * Gives a container the addresses that it lacks, before it starts. They are held until the returned function is
   * called.
   */
  reattach(name: string): Effect.Effect<() => void, EngineError> {
    const { networks } = this.#options
    const releases: Array<() => void> = []
    const release = (): void => {
      for (const release of releases.splice(0)) release()
    }
    return Effect.gen({ self: this }, function* () {
      // The engine reports a missing container itself.
      const container = yield* this.#inspect(name)
      if (container === undefined) return release
      for (const [bridge, endpoint] of Object.entries(container.NetworkSettings.Networks)) {
        if (endpoint.DriverOpts?.[addressOption] === undefined && !isChosenByEngine(endpoint)) continue
        // Without the managers, a container that has never freed its address can still start.
        if (this.#existing === undefined && needsAddress(container, endpoint)) continue
        const network = (yield* networks.standIns).get(endpoint.NetworkID || bridge) ?? networkReference(bridge)
        if (isChosenByEngine(endpoint) && !this.#options.driver.bridge(network)) continue
        // A container that was just created may not be listed yet.
        if (!this.#granted(container, network)) yield* this.refresh
        const request = this.#granted(container, network)
        releases.push(request ? this.#hold(request) : yield* this.#reconnect(container, bridge, endpoint, network))
      }
      return release
    }).pipe(Effect.onError(() => Effect.sync(release)))
  }

  /** The container's request for an address on a network, if the managers have granted it. */
  #granted({ Id }: ContainerInspect, networkId: string): AttachmentRequest | undefined {
    const request = this.#existing?.find(
      ({ network, names }) => network === networkId && names.includes(Id.slice(0, 12)),
    )
    return request && this.#options.driver.view.endpointOf(networkId, request.id) && request
  }

  /**
   * Keeps a container's address through a restart, during which it has exited for a moment. Returns a function that
   * releases it.
   */
  #hold(request: AttachmentRequest): () => void {
    const key = newId(this.#options.random)
    this.#pending.set(key, { request, settle: () => {} })
    return () =>
      this.#options.fork(
        Effect.andThen(
          this.refresh,
          Effect.sync(() => this.#withdraw(key)),
        ),
      )
  }

  /** Gets an address from the managers, and connects the container with it. */
  #reconnect(
    container: ContainerInspect,
    bridge: string,
    endpoint: ContainerEndpoint,
    network: string,
  ): Effect.Effect<() => void, EngineError> {
    const { DriverOpts, IPAMConfig } = endpoint
    const address = DriverOpts?.[addressOption] === "fixed" ? IPAMConfig?.IPv4Address : undefined
    const attached = this.attach({ network, names: dnsNames(container, endpoint), ...(address && { address }) })
    return Effect.flatMap(attached, (lease) => {
      if (!lease) return Effect.fail(new EngineError({ message: `network ${bridge} not found`, status: 404 }))
      const change = { containerId: container.Id, from: { name: bridge, endpoint }, to: lease }
      return replaceEndpoint(this.#options.docker, change).pipe(
        Effect.as(lease.release),
        Effect.onError(() => Effect.sync(lease.release)),
      )
    })
  }

  /**
   * Reattaches a container that was started at the engine's own socket. It has its former address, which may be taken
   * by now.
   */
  #reclaim(containerId: string): void {
    if (this.#reclaiming.has(containerId)) return
    this.#reclaiming.add(containerId)
    const reattach = Effect.suspend(() =>
      this.#started.has(containerId) ? this.reattach(containerId) : Effect.succeed(undefined),
    )
    reattach.pipe(
      Effect.delay(reclaim_ms),
      Effect.map((release) => release?.()),
      orReport("cannot attach a container again", 404),
      Effect.ensuring(Effect.sync(() => this.#reclaiming.delete(containerId))),
      this.#options.fork,
    )
  }

  #withdraw(key: string): void {
    if (this.#pending.delete(key)) this.#report()
  }

  refused(refused: ReadonlyArray<RefusedAttachment>): void {
    for (const one of refused) this.#pending.get(one.id)?.settle(one)
  }

  /**
   * Handles a change of the node's networks. `complete` means that the managers have sent all records, as at the start
   * of a session.
   */
  changed(complete: boolean): void {
    for (const { request, settle } of this.#pending.values()) {
      const { view } = this.#options.driver
      const [endpoint] = view.networks.flatMap((network) => view.endpointOf(network, request.id) ?? [])
      if (endpoint !== undefined) settle(endpoint)
    }
    this.#options.fork(this.#options.networks.sweepLeft.pipe(orReport("cannot remove unused networks")))
    if (!complete && this.#reclaiming.size === 0) return
    this.#existing ??= []
    this.#options.fork(this.refresh)
  }

  /** Follows the engine's events for ever, and refreshes the attachments when a standalone container changes. */
  get watch(): Effect.Effect<never> {
    const { docker, isTask } = this.#options
    const filters = {
      type: ["container", "network"],
      event: ["start", "die", "destroy", "rename", "connect", "disconnect"],
    }
    let isDue = false

    const changed = (line: string): void => {
      const { Action, Actor }: Message = JSON.parse(line)
      const { container, name = "", "com.docker.swarm.task.id": task } = Actor?.Attributes ?? {}
      if (Action === "connect" && container && isTask(container)) this.#options.driver.joined(container, name)
      if (task !== undefined || isDue || isTask(container ?? "")) return
      isDue = true
      const look = Effect.suspend(() => {
        isDue = false
        return this.refresh
      })
      this.#options.fork(look.pipe(Effect.delay("10 millis")))
    }

    return docker
      .lines({ path: "/events", query: { filters } }, changed, () => this.#options.fork(this.refresh))
      .pipe(
        orReport("cannot follow the events of networks"),
        Effect.andThen(Effect.sleep("200 millis")),
        Effect.forever,
      )
  }

  /** Lists the engine's standalone containers, and reports the addresses that they need. */
  get refresh(): Effect.Effect<void> {
    const { docker, networks } = this.#options
    const look = Effect.gen({ self: this }, function* () {
      if (this.#existing === undefined) return
      const all = yield* docker.call<ReadonlyArray<ContainerListItem>>({
        path: "/containers/json",
        query: { all: true },
      })
      const bridges = yield* networks.standIns
      const isOn = ({ Labels, NetworkSettings }: ContainerListItem): boolean =>
        !(taskLabel in Labels) &&
        Object.entries(NetworkSettings.Networks).some(([name, one]) => bridges.has(one.NetworkID || name))
      const attached = all.filter(isOn)

      this.#freed = new Set(attached.flatMap(({ Id, State }) => (hasExited(State) && this.#freed.has(Id) ? [Id] : [])))
      const others = attached.filter(({ Id }) => !this.#freed.has(Id))
      const found = yield* Effect.forEach(others, ({ Id }) => this.#inspect(Id), { concurrency: inspections_max })
      const containers = found.filter((container) => container !== undefined)

      const before = this.#endpoints
      this.#endpoints = attached.flatMap(({ NetworkSettings }) => Object.keys(NetworkSettings.Networks)).length
      this.#existing = containers.flatMap((container) => this.#requestsOf(container, bridges))
      this.#report()

      for (const container of containers) {
        const requests = this.#requestsOf(container, bridges)
        if (requests.length === 0 && hasExited(container.State.Status)) this.#freed.add(container.Id)
        const isWaiting = requests.some(({ network }) => !this.#granted(container, network))
        if (isWaiting && container.State.Running) this.#reclaim(container.Id)
      }
      yield* this.#start(containers, bridges)
      if (this.#endpoints < before) yield* networks.sweep
    })
    return look.pipe(
      this.#lock.withPermit,
      Effect.tapError(() => Effect.sync(() => this.#refreshLater())),
      orReport("cannot update the attached containers"),
    )
  }

  #refreshLater(): void {
    if (this.#isRetryDue) return
    this.#isRetryDue = true
    const retry = Effect.suspend(() => {
      this.#isRetryDue = false
      return this.refresh
    })
    this.#options.fork(Effect.delay(retry, retry_ms))
  }

  /** Inspects a container. Undefined if it does not exist. */
  #inspect(name: string): Effect.Effect<ContainerInspect | undefined, EngineError> {
    return this.#options.docker
      .call<ContainerInspect>({ path: `/containers/${name}/json` })
      .pipe(Effect.catch((error) => (error.status === 404 ? Effect.succeed(undefined) : Effect.fail(error))))
  }

  /** Gives running containers the rules of their networks. */
  #start(containers: ReadonlyArray<ContainerInspect>, bridges: ReadonlyMap<string, string>): Effect.Effect<void> {
    const { networks, driver } = this.#options
    // A container is set up again when its description changes. The rules depend on its address and on the node's,
    // which may be granted after the start, and the name server answers for its name.
    const describe = ([name, { IPAddress }]: [string, ContainerEndpoint]): string =>
      `${name} ${IPAddress} ${driver.bridge(bridges.get(name) ?? "")?.address}`
    const before = this.#started
    this.#started = new Map(
      containers.flatMap(({ Id, Name, State, NetworkSettings }) =>
        State.Running
          ? [[Id, [Name, State.Pid, ...Object.entries(NetworkSettings.Networks).map(describe)].join(" ")]]
          : [],
      ),
    )
    for (const id of before.keys()) if (!this.#started.has(id)) networks.stopped(id)

    const due = containers.filter(
      ({ Id }) => this.#started.has(Id) && (this.#started.get(Id) !== before.get(Id) || this.#unfinished.has(Id)),
    )
    this.#unfinished = new Set(due.map(({ Id }) => Id))
    const setUp = (container: ContainerInspect): Effect.Effect<void> =>
      networks.started(container).pipe(
        Effect.map(() => this.#unfinished.delete(container.Id)),
        Effect.tapError(() => Effect.sync(() => this.#refreshLater())),
        orReport("cannot set up a container's networks, and will try again"),
      )
    return Effect.forEach(due, setUp, { discard: true })
  }

  /** A container's requests for addresses: one for each multi-host network on which it needs its address. */
  #requestsOf(container: ContainerInspect, bridges: ReadonlyMap<string, string>): ReadonlyArray<AttachmentRequest> {
    const { NetworkSettings } = container
    return Object.entries(NetworkSettings.Networks).flatMap(([name, one]) => {
      const network = bridges.get(one.NetworkID || name)
      // A bridge from before 0.13.0 hands out addresses itself. The container keeps such an address only if it is free.
      const isClaimed = isChosenByEngine(one) && this.#options.driver.bridge(network ?? "") !== undefined
      const address = isClaimed ? one.IPAddress : one.IPAMConfig?.IPv4Address
      if (network === undefined || !address || !needsAddress(container, one)) return []
      const holder = this.#options.driver.view.endpointAt(network, address)
      const isOwn = holder?.nodeId === this.#options.nodeId && holder.serviceId === ""
      const known =
        (isOwn ? holder.taskId : undefined) ??
        this.#existing?.find((request) => request.network === network && request.address === address)?.id
      const id = known ?? newId(this.#options.random)
      return [{ id, network, names: dnsNames(container, one), address }]
    })
  }

  #report(): void {
    if (this.#existing === undefined) return
    const pending = [...this.#pending.values()].map(({ request }): [string, AttachmentRequest] => [request.id, request])
    const existing = this.#existing.map((request): [string, AttachmentRequest] => [request.id, request])
    this.#options.report([...new Map([...pending, ...existing]).values()])
  }
}

/** An event of the engine. */
interface Message {
  readonly Action?: string
  readonly Actor?: { readonly Attributes?: Readonly<Record<string, string>> }
}

/** Whether a running container has an address that nobody has asked the managers for. */
const isChosenByEngine = ({ IPAddress, IPAMConfig }: ContainerEndpoint): boolean =>
  Boolean(IPAddress) && !IPAMConfig?.IPv4Address

/**
 * Whether a container still needs its address. The engine restarts some exited containers by itself, without this
 * daemon.
 */
function needsAddress({ State, HostConfig }: ContainerInspect, endpoint: ContainerEndpoint): boolean {
  const restarts = ["always", "unless-stopped"].includes(HostConfig.RestartPolicy?.Name ?? "")
  return !hasExited(State.Status) || restarts || endpoint.DriverOpts?.[addressOption] === undefined
}

export function dnsNames(
  { Id, Name, Config }: ContainerInspect,
  { Aliases }: ContainerEndpoint,
): ReadonlyArray<string> {
  const names = [Name.replace(/^\//, ""), ...(Aliases ?? []), Id.slice(0, 12), Config.Hostname ?? ""]
  return [...new Set(names)].filter((name) => name !== "")
}

/**
 * The network's ID or name in a bridge's name. A bridge has its network's name, followed by the ID if that name was
 * taken.
 */
const networkReference = (bridge: string): string => /\.([0-9a-z]{25})$/.exec(bridge)?.[1] ?? bridge
