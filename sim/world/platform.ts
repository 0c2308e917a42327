import * as Result from "effect/Result"
import type { ClockState } from "../../core/clock.ts"
import { refuse } from "../../core/errors.ts"
import type { Instant } from "../../core/instant.ts"
import type { NodeDescription } from "../../core/model/node.ts"
import type { Random } from "../../core/random.ts"
import type { Policy } from "../../core/store/policy.ts"
import type { AgentOutput } from "../../nodes/agent/agent.ts"
import type { EngineCommand } from "../../nodes/engine/engine.ts"
import type { VolumeHost } from "../../nodes/engine/volumes.ts"
import type { Admission } from "../../nodes/manager/controlapi/admission.ts"
import type { ManagerOutput } from "../../nodes/manager/io.ts"
import type { Identity } from "../../nodes/node/identity.ts"
import type {
  Authority,
  CertificateOutcome,
  IdentityStorage,
  Links,
  MemberStorage,
  Platform,
} from "../../nodes/node/platform.ts"
import { parseToken } from "../../nodes/node/requests.ts"
import type { SwarmNode } from "../../nodes/node/swarm-node.ts"
import type { Envelope } from "../../nodes/protocol/envelope.ts"
import type { Peer } from "../../nodes/protocol/peer.ts"
import { refusalOf } from "../../nodes/transport/codec/refusal.ts"
import type { Limits, Timing } from "../../raft/index.ts"
import { isLoopback } from "../docker/kernel/socket.ts"
import type { Network } from "../network/network.ts"
import type { EventQueue } from "../time/event-queue.ts"
import { WakeTimer } from "../time/wake-timer.ts"
import type { HostConditions } from "./host-conditions.ts"
import type { CertificateCall, Packet } from "./packet.ts"
import { SlowLink } from "./slow-link.ts"
import { digestInToken, rootOfKeys, testCertificate, testRoot, testSecrets } from "./test-ca.ts"

/** What the links between daemons report. It has no effect on a run. */
export interface WireObserver {
  /** Called if a real node would refuse an envelope. The simulated one accepts it. */
  refused: (text: string) => void
  /** The bytes sent over links that have a bandwidth. */
  bytes: number
}

export interface SimulatedPlatformOptions {
  /** The host's name in the network. */
  readonly endpoint: string
  readonly address: string
  readonly queue: EventQueue
  readonly network: Network<Packet>
  readonly wire: WireObserver
  readonly conditions: HostConditions
  readonly random: Random
  readonly secrets: Random
  /** Which endpoint has this IP address. */
  readonly endpointAt: (ip: string) => string | undefined
  /** By node ID, the hosts that have had a session. Like real ones, they keep a link to every manager that they know. */
  readonly dialling: Map<string, SimulatedPlatform>
  /**
   * Detects a cloned node. Returns the IP address of `endpoint` if another host with the same node ID has the link and
   * responds. `linked`: the last endpoint that had the link.
   */
  readonly cloneAddress?: (nodeId: string, endpoint: string, linked: string | undefined) => string | undefined
  readonly describe: () => NodeDescription
  readonly engine: (number: number, command: EngineCommand) => void
  readonly volumes: VolumeHost
  readonly shipping: Platform["shipping"]
  readonly member: MemberStorage
  readonly identity: IdentityStorage
  readonly raftLimits?: Partial<Limits> | undefined
  readonly raftTiming?: Partial<Timing> | undefined
  readonly policy: Policy
  readonly observeManager: (output: ManagerOutput) => void
  readonly observeAgent?: (output: AgentOutput) => void
  readonly trace?: NonNullable<Platform["trace"]> | undefined
}

/** How long a host waits for the answer of a manager that it asks for a certificate. */
const timeout_ms = 3_000

/**
 * The platform of a SwarmNode in a simulation: the virtual clock, the simulated network, and disks that lose what was
 * not durable in a crash.
 */
export class SimulatedPlatform implements Platform {
  readonly address: string
  readonly clock: () => ClockState
  readonly random: Random
  readonly describe: () => NodeDescription
  readonly engine: (number: number, command: EngineCommand) => void
  readonly volumes: VolumeHost
  readonly shipping: Platform["shipping"]
  readonly member: MemberStorage
  readonly identity: IdentityStorage
  readonly links: Links
  readonly authority: Authority
  readonly raftLimits?: Partial<Limits>
  readonly raftTiming?: Partial<Timing>
  readonly policy: Policy
  readonly observeManager: (output: ManagerOutput) => void
  readonly observeAgent?: (output: AgentOutput) => void
  readonly trace?: NonNullable<Platform["trace"]>
  readonly #options: SimulatedPlatformOptions
  readonly #secrets: Random
  /** The endpoint of each known node, by node ID. */
  readonly #book = new Map<string, string>()
  readonly #slowLinks = new Map<string, SlowLink>()
  readonly #asked = new Map<number, (outcome: CertificateOutcome) => void>()
  #asks = 0
  #self: Identity | undefined
  /** The identity that the node's messages carry. */
  #peer: Peer | undefined
  #ended = false

  constructor(options: SimulatedPlatformOptions) {
    this.#options = options
    this.address = options.address
    this.clock = options.conditions.clock
    this.random = options.random
    this.#secrets = options.secrets
    this.describe = options.describe
    this.engine = options.engine
    this.volumes = options.volumes
    this.shipping = options.shipping
    this.member = options.member
    this.identity = options.identity
    this.observeManager = options.observeManager
    if (options.observeAgent) this.observeAgent = options.observeAgent
    if (options.raftLimits) this.raftLimits = options.raftLimits
    if (options.raftTiming) this.raftTiming = options.raftTiming
    this.policy = options.policy
    if (options.trace) this.trace = options.trace
    this.links = {
      open: (identity) => {
        const { nodeId: id, role, raftId: member } = identity
        this.#self = identity
        this.#peer = { id, role, ...(member !== undefined && { member }) }
      },
      close: () => {
        this.#self = undefined
        this.#peer = undefined
        this.#book.clear()
      },
      send: (nodeId, envelope) => this.#send(nodeId, envelope),
      know: (nodeId, addr) => {
        const endpoint = options.endpointAt(ipOf(addr))
        if (endpoint !== undefined) this.#book.set(nodeId, endpoint)
      },
    }
    this.authority = {
      found: (own, done) => this.#soon(() => this.#found(own, done)),
      issue: (root, _admission, expiry, done) => this.#soon(() => done(testCertificate(root, expiry, this.#wall))),
      secrets: ({ cluster, ...wanted }, done) =>
        this.#soon(() => done(Result.succeed(testSecrets(cluster.RootCA, this.#secrets, wanted, this.#wall)))),
      obtain: ({ remote, reached: _, ...wanted }, done) => {
        if (isLoopback(remote)) this.#soon(() => done(refuse(503, `${connectionRefused(remote)}\n${loopbackHint}`)))
        else this.#ask(remote, { type: "join", ...wanted }, done)
      },
      renew: (identity, done) => this.#renew(identity, done),
      renewLocally: (_identity, { root, expiry, previous }, done) =>
        this.#soon(() => done(Result.succeed(testCertificate(root, expiry, this.#wall, previous)))),
    }
  }

  readonly addressOf = (interfaceName: string): string | undefined =>
    interfaceName === "eth0" ? this.address : interfaceName === "lo" ? "127.0.0.1" : undefined

  readonly now = (): Instant => this.#options.queue.now

  readonly charge = (units: number): void => this.#options.conditions.charge(units, this.#options.queue)

  get #wall(): Instant {
    return this.now() + this.clock().wallOffset
  }

  readonly alarm = (ring: () => void): ((at: Instant | undefined) => void) => {
    const timer = new WakeTimer(this.#options.queue, () => {
      if (!this.#ended) this.#options.conditions.deliver(ring)
    })
    return (at) => timer.set(at)
  }

  /** Stops all callbacks, because the host is off. */
  end(): void {
    this.#ended = true
    this.#asked.clear()
  }

  /** Handles a packet from the network. */
  receive(node: SwarmNode, from: string, packet: Packet): void {
    switch (packet.kind) {
      case "envelope":
        if (packet.to !== this.#self?.nodeId) return
        if (packet.from.id !== packet.to && this.#isExpired) return
        if (this.#refusesClone(node, packet.from.id, from)) return
        this.#book.set(packet.from.id, from)
        if (packet.envelope.kind === "dispatch" && packet.envelope.message.type === "session")
          this.#options.dialling.set(packet.to, this)
        node.runtime.receive(packet.from, packet.envelope)
        break
      case "clone-refused":
        node.runtime.refusedAsClone()
        break
      case "closed":
        // Like every simulated host that falls silent, the node keeps its full grace period.
        node.runtime.linkDown(packet.nodeId, true)
        break
      case "ask":
        this.#answer(node, packet, (outcome) =>
          this.#options.network.send(this.#options.endpoint, from, { kind: "answer", number: packet.number, outcome }),
        )
        break
      case "answer": {
        const done = this.#asked.get(packet.number)
        this.#asked.delete(packet.number)
        if (!this.policy.dialsAdvertisedAddress && packet.outcome && Result.isSuccess(packet.outcome))
          for (const { nodeId, addr } of packet.outcome.success.admission.managers)
            if (isLoopback(addr)) this.#book.set(nodeId, from)
        done?.(packet.outcome)
      }
    }
  }

  #refusesClone(node: SwarmNode, nodeId: string, from: string): boolean {
    const { cloneAddress, network, endpoint } = this.#options
    const linked = this.#book.get(nodeId)
    const address = linked === from ? undefined : cloneAddress?.(nodeId, from, linked)
    if (address === undefined) return false
    node.runtime.cloneRefused(nodeId, address)
    network.send(endpoint, from, { kind: "clone-refused" })
    return true
  }

  /** Whether this node's certificate has expired. Other nodes then refuse it, as TLS does on real hosts. */
  get #isExpired(): boolean {
    return this.#self !== undefined && this.#wall > this.#self.certificate.expiresAt
  }

  #send(to: string, envelope: Envelope): void {
    const from = this.#peer
    const endpoint = to === from?.id ? this.#options.endpoint : (this.#book.get(to) ?? this.#linkFrom(to))
    if (from === undefined || endpoint === undefined) return
    if (to !== from.id && this.#isExpired) return
    const { network, endpoint: own, wire } = this.#options
    const refusal = to === from.id ? undefined : refusalOf(envelope)
    if (refusal !== undefined) wire.refused(`a real ${endpoint} would refuse what ${own} has sent: ${refusal}`)

    const deliver = (): void => {
      if (!this.#ended) network.send(own, endpoint, { kind: "envelope", from, to, envelope })
    }
    const slowLink = this.#slowLinkTo(endpoint)
    if (slowLink) wire.bytes += slowLink.send(envelope, deliver)
    else deliver()
  }

  /**
   * The queue of the link to an endpoint. Undefined if the link has no bandwidth limit, and nothing waits from the time
   * when it had one.
   */
  #slowLinkTo(endpoint: string): SlowLink | undefined {
    const { network, endpoint: own, queue } = this.#options
    const bandwidth = (): number | undefined => network.linkConditions(own, endpoint).bandwidth
    const known = this.#slowLinks.get(endpoint)
    if (bandwidth() === undefined && !known?.isBusy) return undefined
    const link = known ?? new SlowLink(queue, bandwidth)
    this.#slowLinks.set(endpoint, link)
    return link
  }

  /** The endpoint of a node that has sent nothing to this manager yet, but keeps a link to it in reserve. */
  #linkFrom(nodeId: string): string | undefined {
    const other = this.#options.dialling.get(nodeId)
    const isLinked = other !== undefined && !other.#ended && other.#book.has(this.#peer?.id ?? "")
    return isLinked ? other.#options.endpoint : undefined
  }

  #found(...[own, done]: Parameters<Authority["found"]>): void {
    const root = own ? rootOfKeys(own) : testRoot(this.#secrets, this.#wall)
    done(root, testSecrets(root, this.#secrets, { rotate: false, own: undefined }, this.#wall))
  }

  #renew(identity: Identity, done: (outcome: CertificateOutcome) => void): void {
    const { managers, nodeId, clusterId, lostMember } = identity
    const manager = this.#secrets.pick(managers)
    if (manager === undefined || this.#isExpired) this.#soon(() => done(undefined))
    else this.#ask(manager.addr, { type: "renew", nodeId, clusterId, lostMember }, done)
  }

  #ask(remote: string, ask: CertificateCall, done: (outcome: CertificateOutcome) => void): void {
    const number = ++this.#asks
    const endpoint = this.#options.endpointAt(ipOf(remote))
    this.#asked.set(number, done)
    this.#options.queue.after(timeout_ms, () => {
      if (this.#asked.delete(number)) this.#options.conditions.deliver(() => done(undefined))
    })
    if (endpoint === undefined) return
    this.#options.network.send(this.#options.endpoint, endpoint, { kind: "ask", number, port: portOf(remote), ask })
  }

  /** Answers a host's request for a certificate, if this node is a manager. */
  #answer(
    node: SwarmNode,
    { ask, port }: Extract<Packet, { kind: "ask" }>,
    done: (outcome: CertificateOutcome) => void,
  ): void {
    const self = this.#self
    const authority = node.authority()
    if (self === undefined || authority === undefined || portOf(self.listenAddr) !== port) return
    // Any manager of the same cluster may sign, whichever node now has this address.
    if (ask.type === "renew" && ask.clusterId !== self.clusterId) return
    if (ask.type === "join" && parseToken(ask.token)?.digest !== digestInToken(authority.previous ?? authority.root)) {
      done(refuse(500, `remote CA does not match fingerprint. Expected: ${parseToken(ask.token)?.digest}`))
      return
    }
    if (ask.type === "join" && isLoopback(self.advertiseAddr) && !this.#staysConnected(node, ask.token)) {
      done(refuse(503, `the manager advertises ${self.advertiseAddr}\n${loopbackHint}`))
      return
    }
    const request =
      ask.type === "renew"
        ? ({ op: "node.renew", nodeId: ask.nodeId, lostMember: ask.lostMember } as const)
        : ({
            op: "node.admit",
            secret: parseToken(ask.token)?.secret ?? "",
            availability: ask.availability,
            joinId: ask.joinId,
          } as const)
    node.control.request(request, (answer) => {
      // An error of the managers counts as no response.
      if (Result.isFailure(answer) && answer.failure.status >= 500) return done(undefined)
      const present = node.authority() ?? authority
      done(
        Result.map(answer, (admission) => ({
          // These requests are answered with an Admission, but `request` does not know the type of its answer.
          admission: admission as Admission,
          certificate: testCertificate(present.root, present.expiry, this.#wall, present.previous),
        })),
      )
    })
  }

  /** Whether a host that joins with this token goes on using the address at which it has reached this manager. */
  #staysConnected(node: SwarmNode, token: string): boolean {
    const [swarm] = node.manager?.store.all("clusters") ?? []
    return !this.policy.dialsAdvertisedAddress && token !== swarm?.JoinTokens?.Manager
  }

  #soon(then: () => void): void {
    this.#options.queue.after(0, () => {
      if (!this.#ended) this.#options.conditions.deliver(then)
    })
  }
}

/** A hint for a join to 127.0.0.1, where all simulated hosts seem to a user to be. */
const loopbackHint =
  "On each simulated host, 127.0.0.1 is that host itself. Create the swarm with: docker swarm init --advertise-addr eth0"

const connectionRefused = (remote: string): string =>
  `rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing: dial tcp ${remote}: connect: connection refused"`

const ipOf = (addr: string): string => addr.slice(0, addr.lastIndexOf(":"))
const portOf = (addr: string): string => addr.slice(addr.lastIndexOf(":") + 1)
