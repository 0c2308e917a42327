import { randomBytes } from "node:crypto"
import { networkInterfaces } from "node:os"
import { join } from "node:path"
import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import type * as Scope from "effect/Scope"
import type { NodeDescription } from "../../../core/model/node.ts"
import { Random } from "../../../core/random.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import type { RaftStatus } from "../../../raft/status.ts"
import { missingSqlite } from "../../../raft/storage/sqlite/driver.ts"
import type { AgentOutput } from "../../agent/agent.ts"
import type { EngineCommand } from "../../engine/engine.ts"
import type { ManagerOutput } from "../../manager/io.ts"
import type { Platform } from "../../node/platform.ts"
import { SwarmNode } from "../../node/swarm-node.ts"
import type { Peer } from "../../protocol/peer.ts"
import type { StreamHeader } from "../../transport/links/links.ts"
import { Alarm } from "../driver/alarm.ts"
import type { HostClock } from "../driver/host-clock.ts"
import { CpuHealth } from "../health/cpu-health.ts"
import { DiskHealth } from "../health/disk-health.ts"
import type { Log } from "../logging/log.ts"
import { isOnHost } from "../network/data-path-address.ts"
import type { ChunkFolder } from "../shipping/chunk-folder.ts"
import { admitThrough } from "./admission.ts"
import { certificateAuthority } from "./certificate-authority.ts"
import { certificateClient } from "./certificate-client.ts"
import { credentialsOf } from "./credentials.ts"
import { isMajorityReplaced, saveDiscardedState } from "./discarded-state.ts"
import { IdentityFile } from "./identity-file.ts"
import { NodeLinks } from "./links.ts"
import { LiveMemberStorage } from "./member-storage.ts"

export interface LiveNodeOptions {
  readonly dataDir: string
  /** The program of the thread that writes a manager's database. */
  readonly storageProgram: URL
  readonly electionTimeout_ms: number | undefined
  readonly clock: HostClock
  readonly log: Log
  /** The host's own address, or "" if it is unknown. */
  readonly address: string
  readonly describe: () => NodeDescription
  readonly engine: (nodeId: string, number: number, command: EngineCommand) => void
  readonly volumes: Platform["volumes"]
  readonly shipping: Platform["shipping"]
  readonly chunks: ChunkFolder
  readonly stream: (from: Peer, header: StreamHeader, stream: Duplex) => void
  /** Called when the host no longer belongs to a swarm. */
  readonly onLeave: () => void
  readonly observeManager: (output: ManagerOutput) => void
  readonly observeManagerStart: (raft: RaftStatus) => void
  readonly observeMessage?: Platform["observeMessage"]
  readonly observeAgent: (output: AgentOutput) => void
  readonly networksApplied?: Platform["networksApplied"]
  /** Called when the node cannot continue, because its disk has failed or an invariant is broken. */
  readonly failed: (error: unknown) => void
}

/** A SwarmNode on a real host, with its links, storage and certificates. */
export interface LiveNode {
  readonly node: SwarmNode
  readonly links: NodeLinks
  readonly member: LiveMemberStorage
  readonly disk: DiskHealth
  readonly cpu: CpuHealth
}

/** Starts a node from its stored identity. It stops when the scope ends, as if the process had been killed. */
export const makeLiveNode: (options: LiveNodeOptions) => Effect.Effect<LiveNode, never, Scope.Scope> =
  Effect.fnUntraced(function* (options) {
    const { dataDir, clock, log, volumes } = options
    const scope = yield* Effect.scope
    const run = (effect: Effect.Effect<void>) => {
      Effect.runFork(effect).pipe(Fiber.runIn(scope))
    }
    const links = new NodeLinks({
      log,
      received: (from, envelope) => guarded(() => node.runtime.receive(from, envelope)),
      up: (nodeId) => guarded(() => node.runtime.linkUp(nodeId)),
      down: (nodeId, timedOut) => guarded(() => node.runtime.linkDown(nodeId, timedOut)),
      releaseRefused: (nodeId, release) => guarded(() => node.runtime.releaseRefused(nodeId, release)),
      cloneRefused: (nodeId, address) => guarded(() => node.runtime.cloneRefused(nodeId, address)),
      refusedAsClone: () => guarded(() => node.runtime.refusedAsClone()),
      unsendable: (reason) => guarded(() => node.runtime.unsendable(reason)),
      behind: (waited_ms) => guarded(() => node.runtime.linksBehind(waited_ms)),
      stream: options.stream,
      closed: options.onLeave,
      removed: (nodeId, certified) => node.manager?.isRemoved(nodeId, certified) ?? false,
      isManager: (peer) => node.manager?.isManager(peer) ?? true,
      rootCertificate: () => {
        const authority = node.authority()
        return (authority?.previous ?? authority?.root)?.CACert
      },
      admit: admitThrough(() => node),
    })
    const cpu = new CpuHealth(clock.now)
    const disk = new DiskHealth(clock.now, cpu)
    const identityFile = new IdentityFile(
      join(dataDir, "node.json"),
      (error) => log.error("cannot write this node's identity to disk: retrying", { reason: String(error) }),
      (flush) => disk.watch("identity", flush),
    )
    const member = new LiveMemberStorage({
      path: join(dataDir, "manager.db"),
      program: options.storageProgram,
      flushing: (flush) => disk.watch("database", flush),
      closed: () => disk.forget("database"),
      failed: options.failed,
      dataKey: () => node.identity && credentialsOf(node.identity)?.dataKey,
      refused: (error) => log.error("a write to disk failed", { reason: String(error) }),
      copied: () =>
        log.warn("manager.db is a copy, and lacks the writes that this manager acknowledged after it was made", {
          advice: "if other managers kept running, delete manager.db* and restart this one",
        }),
    })
    /** Runs code of the node. An exception ends the process, because it must not continue with a broken state. */
    const guarded = <A>(act: () => A): A | undefined => {
      try {
        return act()
      } catch (error) {
        options.failed(error)
        return undefined
      }
    }
    const platform: Platform = {
      now: clock.now,
      clock: clock.state,
      alarm: (callback) => new Alarm(clock.now, () => guarded(callback)).set,
      random: new Random(randomBytes(32).toString("hex")),
      address: options.address,
      addressOf: (name) => networkInterfaces()[name]?.find(({ family }) => family === "IPv4")?.address,
      hasAddress: isOnHost,
      describe: options.describe,
      engine: (number, command) => {
        const nodeId = node.identity?.nodeId
        if (nodeId !== undefined) options.engine(nodeId, number, command)
      },
      volumes: (command, emit) => volumes(command, (event) => guarded(() => emit(event))),
      // These windows are small, because all that they let through to a follower is encoded and compressed in one step.
      raftLimits: { inflight_max: 4, snapshotInflight_max: 8 },
      // Saving messages matters only from a hundred writes a second, so followers need not lag longer than this.
      commitDelay_ms: 10,
      electionTimeout_ms: options.electionTimeout_ms,
      logAssertion: process.env.DRYDOCK_ASSERTIONS === "fatal" ? undefined : logAssertion,
      shipping: options.shipping,
      links,
      member,
      identity: identityFile,
      authority: certificateAuthority({ now: clock.wall, asking: certificateClient(log), run }),
      observeManagerStart: options.observeManagerStart,
      observeManager: (output) => {
        options.observeManager(output)
        if (output.type === "applied" && output.changes.some(({ table }) => table === "clusters")) links.cutRemoved()
      },
      observeMessage: (from, envelope) => options.observeMessage?.(from, envelope),
      observeAgent: options.observeAgent,
      observeCertificate: (event) => {
        if (event.type === "invalid") log.error(event.message, { reason: event.reason })
        else log.warn("this manager's certificate was expired or not yet valid: it has issued a new one")
      },
      beforeDiscard: ({ managers }) => {
        const { manager } = node
        if (manager === undefined || !isMajorityReplaced(manager, managers)) return
        const advice = "restore the file if that was a mistake, and then delete it: it has the swarm's secrets"
        saveDiscardedState(manager.store, dataDir, options.chunks, clock.wall()).then(
          (file) => log.warn("a recovered manager has replaced this one, whose state was saved", { file, advice }),
          (error) => log.error("cannot save the state that a recovery has discarded", { reason: String(error) }),
        )
      },
      cannotManage: () => {
        const lacking = missingSqlite()
        return lacking && `${lacking.message}: ${lacking.remedy}`
      },
      ...(options.networksApplied && { networksApplied: options.networksApplied }),
    }
    const node = new SwarmNode(platform)
    yield* Effect.addFinalizer(() =>
      Effect.promise(async () => {
        node.halt()
        await Promise.all([identityFile.close(), links.shutDown(), member.close()])
      }),
    )
    guarded(() => node.start())
    // Until its database is loaded, a manager would tell clients that it is not a manager.
    yield* Effect.callback<void>((resume) => node.runtime.storage.whenLoaded(() => resume(Effect.void)))
    return { node, links, member, disk, cpu }
  })

const logAssertion = ({ stack, message }: Error): void => reportUnless("an assertion has failed", stack ?? message)
