import type { ClockState } from "../../core/clock.ts"
import type { Answer } from "../../core/errors.ts"
import type { Instant } from "../../core/instant.ts"
import type { Cluster, ClusterSpec } from "../../core/model/cluster.ts"
import type { Availability, NodeDescription } from "../../core/model/node.ts"
import type { RootCa } from "../../core/model/root-ca.ts"
import type { Random } from "../../core/random.ts"
import type { Applied } from "../../core/store/change.ts"
import type { Policy } from "../../core/store/policy.ts"
import type { Limits, PersistentState, Save, Timing } from "../../raft/index.ts"
import type { RaftStatus } from "../../raft/status.ts"
import type { AgentInput, AgentOutput } from "../agent/agent.ts"
import type { EngineCommand } from "../engine/engine.ts"
import type { VolumeHost } from "../engine/volumes.ts"
import type { Admission } from "../manager/controlapi/admission.ts"
import type { Secrets } from "../manager/controlapi/request.ts"
import type { ManagerInput, ManagerOutput } from "../manager/io.ts"
import type { ManagerOptions } from "../manager/options.ts"
import type { RaftObserver } from "../manager/raft-store.ts"
import type { NetworkRecord } from "../network/record.ts"
import type { Envelope } from "../protocol/envelope.ts"
import type { ShippingHost } from "../shipping/host.ts"
import type { RootKeys } from "../transport/ca/root-ca.ts"
import type { Certificate, Identity } from "./identity.ts"
import type { SigningAuthority } from "./signing-authority.ts"

/**
 * The host under a SwarmNode, simulated or real. Nothing here blocks or returns a promise. Unless its comment says
 * otherwise, a callback comes after the call has returned. None comes after the node was halted.
 */
export interface Platform {
  /** Monotonic time. */
  readonly now: () => Instant
  /**
   * The clock's state as of the last call of `now`. Absent where `now` is also the wall clock, and the process never
   * pauses.
   */
  readonly clock?: () => ClockState
  /** Creates a timer. The returned function sets it, replacing the earlier time, or turns it off if given undefined. */
  readonly alarm: (ring: () => void) => (at: Instant | undefined) => void
  /** The source of randomness. Its sequence differs at every start of the process. */
  readonly random: Random
  /** The host's own IP address, advertised by default. */
  readonly address: string
  /** The IP address of a network interface. */
  readonly addressOf?: (interfaceName: string) => string | undefined
  /** Whether an IP address is on one of the interfaces. */
  readonly hasAddress?: (address: string) => boolean
  /** The host as its engine describes it, without TLSInfo. */
  readonly describe: () => NodeDescription
  readonly engine: (number: number, command: EngineCommand) => void
  /** Carries out commands for volumes. */
  readonly volumes: VolumeHost
  readonly shipping: ShippingHost
  readonly links: Links
  readonly member: MemberStorage
  readonly identity: IdentityStorage
  readonly authority: Authority
  readonly raftLimits?: Partial<Limits>
  readonly raftTiming?: Partial<Timing>
  readonly commitDelay_ms?: ManagerOptions["commitDelay_ms"]
  readonly electionTimeout_ms?: ManagerOptions["electionTimeout_ms"]
  readonly logAssertion?: ManagerOptions["logAssertion"]
  /** Whose behaviour the node follows. The default is Drydock's, and only a simulation sets another. */
  readonly policy?: Policy | undefined
  /**
   * Called with the work that a step of the manager has done, as WorkMeter counts it. Absent where work takes real
   * time.
   */
  readonly charge?: (units: number) => void
  /** Observers for metrics, logs and events. */
  readonly observeManager?: (output: ManagerOutput) => void
  readonly observeManagerStart?: (raft: RaftStatus) => void
  /** Observes the messages that arrive for the manager. `from` is a node's ID. */
  readonly observeMessage?: (from: string, envelope: Envelope) => void
  readonly observeAgent?: (output: AgentOutput) => void
  readonly observeCertificate?: (event: CertificateEvent) => void
  /** Called just before the manager is stopped and its storage wiped, because the node has this new identity. */
  readonly beforeDiscard?: (next: Identity) => void
  /** Why this host cannot be a manager, and what helps. Absent, or undefined, where it can. */
  readonly cannotManage?: () => string | undefined
  /** Calls back once the host's networks match the agent's last output. Absent where that takes no time. */
  readonly networksApplied?: (done: () => void) => void
  readonly trace?: {
    readonly manager: (
      now: Instant,
      input: ManagerInput | { readonly type: "wake" },
      outputs: ReadonlyArray<ManagerOutput>,
    ) => void
    readonly agent: (
      now: Instant,
      input: AgentInput | { readonly type: "wake" },
      outputs: ReadonlyArray<AgentOutput>,
    ) => void
  }
}

/** Links to other nodes. Messages that arrive go to NodeRuntime.receive(). */
export interface Links {
  /** Closes all links, although the host stays in its swarm. */
  shutDown?(): void
  /** Connects as this identity, and listens if it is or was a manager. Called again after a renewal. */
  readonly open: (identity: Identity) => void
  /**
   * Checks, before a host becomes a manager, that it can listen at "ip:port". `done` gets the system's reason why not.
   * Absent where it always can.
   */
  readonly tryListen?: (listenAddr: string, done: (why: string | undefined) => void) => void
  /** Closes all links, because the node has left its swarm. */
  readonly close: () => void
  /** Sends a message. This never fails, but messages may be lost. A node can send to itself. */
  readonly send: (nodeId: string, envelope: Envelope) => void
  /** Records where a manager listens: "ip:port". */
  readonly know: (nodeId: string, addr: string) => void
  /** Keeps links to these managers open, in case one of them becomes the leader. Absent where links cost nothing. */
  readonly standBy?: (nodeIds: ReadonlyArray<string>) => void
  /**
   * Encodes network records before the messages that will carry them: see the manager's output `encode-ahead`. Absent
   * where messages are not encoded.
   */
  readonly encodeAhead?: (records: ReadonlyArray<NetworkRecord>) => void
}

/** The disk of this node's Raft member. */
export interface MemberStorage {
  readonly observeRaft?: RaftObserver | undefined
  /**
   * Reads everything that is durable. Saves under way may be lost, as in a crash, and get no callback. `loaded` may be
   * called at once. It is not called if another load or a wipe comes first.
   */
  readonly load: (loaded: (stored: PersistentState) => void) => void
  /**
   * Stores a save. Calls `done(true)` once it is durable, in the order of the saves. `done(false)` means that the disk
   * has refused this save and all later ones.
   */
  readonly save: (save: Save, done: (durable: boolean) => void) => void
  /** Returns the changes in a log entry by its index, where that is cheaper than decoding them. */
  readonly decode?: ManagerOptions["decode"]
  /**
   * Encodes a snapshot, where the storage has a cheaper way than the store's own. `last` is the entry that changed the
   * store last, where it is known.
   */
  readonly encode?: ManagerOptions["encode"]
  /**
   * Writes a snapshot ahead of the save that will contain it, so that neither that save nor others take long. `done` is
   * called when it is written, or the disk has refused it. Absent where saves take no time.
   */
  readonly prepare?: (data: Uint8Array, done: () => void) => void
  /**
   * Called when an entry was applied to the store, for a storage that keeps the objects as tables. Nothing depends on
   * it.
   */
  readonly note?: (index: number, changes: ReadonlyArray<Applied>) => void
  /** Deletes all of the member's state, including the saves under way. */
  readonly wipe: () => void
  /** Calls back once all earlier loads and wipes have finished. Absent where they take no time. */
  readonly whenIdle?: (done: () => void) => void
}

/** A stored identity, before it is unlocked. */
export type StoredIdentity =
  | { readonly state: "none" }
  | { readonly state: "locked" }
  | { readonly state: "open"; readonly identity: Identity }

export interface IdentityStorage {
  readonly load: () => StoredIdentity
  /**
   * Replaces the stored identity. With an unlock key its secrets are encrypted, and the next process finds it "locked".
   */
  readonly save: (identity: Identity, unlockKey: string | undefined, durable: () => void) => void
  /** Decrypts a locked identity for this process. Returns undefined for a wrong key. */
  readonly unlock: (key: string) => Identity | undefined
  readonly wipe: () => void
  /**
   * Calls back once all earlier saves and wipes are durable, or the disk has refused them. Absent where a wipe takes no
   * time.
   */
  readonly whenIdle?: (done: (isDurable: boolean) => void) => void
}

/** Creates keys and certificates, and gets them from other managers. */
export interface Authority {
  /** Creates a new swarm's root certificate (or takes the user's `own`), tokens and unlock key. */
  readonly found: (own: RootKeys | undefined, done: (root: RootCa, secrets: Secrets) => void) => void
  /** Issues the first manager's own certificate, signed with the root's key. `expiry` is in nanoseconds. */
  readonly issue: (root: RootCa, admission: Admission, expiry: number, done: (certificate: Certificate) => void) => void
  /** Why `issue` cannot sign with this root now. Absent where it always can. */
  readonly rootError?: (root: RootCa) => string | undefined
  /**
   * Creates the secrets that an update of the swarm may need. Fails if the swarm does not have a root's key, and that
   * root has no external CA that can be reached.
   */
  readonly secrets: (update: SecretsRequest, done: (secrets: Answer<Secrets>) => void) => void
  /**
   * One attempt to join at the manager at `remote` ("ip:port"): fetches its root certificate, checks that against the
   * token's digest, and requests a certificate with the token's secret. The manager executes `node.admit`, then signs.
   * The outcome is undefined if there is no response.
   */
  readonly obtain: (ask: JoinParameters, done: (outcome: CertificateOutcome) => void) => void
  /** One attempt to renew the certificate at any known manager, which executes `node.renew`, then signs. */
  readonly renew: (identity: Identity, done: (outcome: CertificateOutcome) => void) => void
  /**
   * Has a manager sign a new certificate for itself, with the same contents. That needs neither a link nor a leader.
   */
  readonly renewLocally: (
    identity: Identity,
    authority: SigningAuthority,
    done: (certificate: Answer<Certificate>) => void,
  ) => void
}

/** What became of a certificate that is expired or not yet valid. */
export type CertificateEvent =
  | { readonly type: "renewed locally" }
  /** The certificate is still invalid. `reason` says why a manager could not renew its own. */
  | { readonly type: "invalid"; readonly message: string; readonly reason?: string }

export interface SecretsRequest {
  readonly cluster: Pick<Cluster, "RootRotation"> & { readonly RootCA: RootCa }
  /** The spec that the swarm is to have. */
  readonly config: ClusterSpec["CAConfig"]
  /** Whether the root is to be replaced: by the user's `own`, or by a new one. */
  readonly rotate: boolean
  readonly own: RootKeys | undefined
  /** The identity of the manager that contacts external CAs. */
  readonly identity: Identity
}

export interface JoinParameters {
  readonly remote: string
  readonly token: string
  readonly availability: Availability
  /** An ID that is the same in every attempt, so that an attempt whose response was lost creates no second node. */
  readonly joinId: string
  /** Called when the manager has proved that it belongs to the token's swarm, and before it decides. */
  readonly reached?: () => void
}

export type CertificateOutcome =
  | Answer<{ readonly admission: Admission; readonly certificate: Certificate }>
  | undefined
