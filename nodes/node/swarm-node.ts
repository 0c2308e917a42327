import * as Result from "effect/Result"
import { type Answer, type ApiError, apiError, outOfSequence } from "../../core/errors.ts"
import type { Millis } from "../../core/instant.ts"
import { type ClusterSpec, defaultClusterSpec } from "../../core/model/cluster.ts"
import type { Node } from "../../core/model/node.ts"
import type { Agent } from "../agent/agent.ts"
import { descriptionRefusal } from "../agent/sendable.ts"
import { onlyCopyError } from "../manager/controlapi/images.ts"
import type { SwarmUpdate } from "../manager/controlapi/request.ts"
import {
  initialSpec,
  nameError,
  needsRootRotation,
  specError,
  withGivenSettings,
} from "../manager/controlapi/swarm-update.ts"
import type { Manager } from "../manager/manager.ts"
import { storeWarnings } from "../manager/store-quota.ts"
import { customRoot } from "../transport/ca/custom-root.ts"
import { addressesOf, withPort } from "./addresses.ts"
import { prepareRestore, type Restored, type RestoreRequest } from "./backup/restore.ts"
import { checkManagersStopped } from "./backup/running-managers.ts"
import { bootstrapSwarm } from "./bootstrap.ts"
import { cloneError } from "./clone-refusals.ts"
import { ControlClient } from "./control-client.ts"
import * as words from "./errors.ts"
import type { Identity } from "./identity.ts"
import { JoinClient } from "./join-client.ts"
import { NodeRuntime } from "./node-runtime.ts"
import type { Platform } from "./platform.ts"
import { startReadyTimeout } from "./ready-timeout.ts"
import { addressingOf, type InitRequest, isUnlockKey, type JoinRequest, parseToken } from "./requests.ts"
import { type SigningAuthority, signingAuthority } from "./signing-authority.ts"

export type LocalNodeState = "inactive" | "pending" | "active" | "error" | "locked"

/** The part of GET /info that a host knows without asking the cluster. */
export interface LocalSwarm {
  readonly nodeId: string
  /** The node's advertised IP address, or outside a swarm the host's default address. */
  readonly address: string
  readonly swarm: LocalNodeState
  /** Docker's ControlAvailable: whether the node is a manager with a vote. */
  readonly manager: boolean
  readonly error?: string
  readonly managers: ReadonlyArray<{ readonly NodeID: string; readonly Addr: string }>
  /** A manager's warnings about the cluster, for people. */
  readonly warnings?: ReadonlyArray<string>
}

type Reply<A = unknown> = (answer: Answer<A>) => void

/**
 * How often the update of the swarm's settings after a recovery is retried if it conflicts with a write of the leader.
 */
const settingsRetries = 10

/** The client of `init` or `join`, until the node is ready. */
interface Waiting {
  readonly failed: (error: ApiError) => void
  readonly ready: () => void
  readonly cancel: () => void
}

/**
 * A host's membership in a swarm: inactive, joining, worker, manager, locked, leaving. Executes the Engine API's
 * /swarm/* requests; what runs on the host is in its NodeRuntime. All I/O, time and randomness come from the platform,
 * real or simulated.
 */
export class SwarmNode {
  readonly #platform: Platform
  /** What runs on the host: messages and events for its agent and manager go there. */
  readonly runtime: NodeRuntime
  /** Sends requests to the cluster, and reads logs, through this node's manager. */
  readonly control = new ControlClient()
  #state: LocalNodeState = "inactive"
  #error = ""
  #joining: JoinClient | undefined
  #waiting: Waiting | undefined
  #leaving: Array<Reply<null>> = []
  /** The number of the latest attempt to init or join. Callbacks of an earlier one are ignored. */
  #attempt = 0

  constructor(platform: Platform) {
    this.#platform = platform
    this.runtime = new NodeRuntime(platform, this.control, {
      ready: () => this.#ready(),
      left: () => this.#left(),
      storageLost: () => {
        this.#error = words.lostState
      },
    })
  }

  /** The node's identity in its swarm. Undefined outside a swarm, and while the node is locked. */
  get identity(): Identity | undefined {
    return this.runtime.identity
  }

  get manager(): Manager | undefined {
    return this.runtime.manager
  }

  get agent(): Agent | undefined {
    return this.runtime.agent
  }

  get state(): LocalNodeState {
    return this.#state
  }

  get isLeader(): boolean {
    return this.runtime.isLeader
  }

  /** Whether the node is leaving its swarm. */
  get isLeaving(): boolean {
    return this.#leaving.length > 0
  }

  local(): LocalSwarm {
    const { identity, manager } = this
    const problem = this.runtime.certificateProblem
    // An expired certificate is an error only on a worker. A manager's API is needed to repair the certificate
    // authority.
    const isShutOut = problem?.type === "expired" && manager === undefined
    // The error is cleared only when the agent has a session, but the other managers may have admitted this one before.
    const isReadmitted = this.#error === words.lostState && manager?.isMember === true
    const ownError = isReadmitted ? "" : this.#error
    const error = isShutOut ? problem.message : ownError
    const warnings = problem && !isShutOut ? [problem.message] : []
    return {
      nodeId: identity?.nodeId ?? "",
      address: identity?.addr ?? this.#platform.address,
      swarm: isShutOut ? "error" : this.#state,
      manager: manager?.isMember === true,
      ...(error !== "" && { error }),
      managers: (identity?.managers ?? []).map(({ nodeId, addr }) => ({ NodeID: nodeId, Addr: addr })),
      warnings: manager ? [...warnings, ...storeWarnings(manager.store.bytes)] : warnings,
      ...(this.runtime.refusals.hasGivenUp && { swarm: "error", error: cloneError }),
    }
  }

  /** The authority that signs certificates. Undefined on a node that is not a manager. */
  authority(): SigningAuthority | undefined {
    return signingAuthority(this.runtime.cluster)
  }

  /** Starts the node with the stored identity, when the process starts. */
  start(): void {
    const kept = this.#platform.identity.load()
    if (kept.state === "locked") {
      this.#state = "locked"
      this.#error = words.locked.message
    } else if (kept.state === "open") {
      this.#state = "active"
      this.runtime.start(kept.identity, undefined)
    }
  }

  /** Stops the node at once, without telling any other node. */
  halt(): void {
    this.#attempt++
    this.#joining?.stop()
    this.#waiting?.cancel()
    this.runtime.halt()
  }

  /** Shuts down gracefully. A leader first transfers leadership, within `timeout`. */
  stop(timeout: Millis, done: () => void): void {
    this.runtime.handOver(timeout, () => {
      this.halt()
      done()
    })
  }

  /** POST /swarm/init. The answer is the node's ID. */
  init(request: InitRequest, reply: Reply<string>): void {
    const again = request.forceNewCluster && this.manager !== undefined
    if (this.#state !== "inactive" && !again) {
      reply(Result.fail(words.alreadyPart))
      return
    }
    const misnamed = nameError(request.spec)
    const addresses = misnamed ? Result.fail(misnamed) : addressesOf(request, this.#platform)
    const settings = Result.flatMap(addresses, (found) =>
      Result.map(addressingOf(request), (addressing) => ({ ...found, ...addressing })),
    )
    if (Result.isFailure(settings)) {
      reply(Result.fail(settings.failure))
      return
    }
    if (again) {
      this.#recover(settings.success, request.spec, reply)
      return
    }

    // As in Swarm, an invalid spec is reported after the swarm was created, with the default settings.
    const own = Result.flatMap(customRoot(request.spec.CAConfig), (root) =>
      root?.CAKey === "" ? Result.fail(words.noRootKey) : Result.succeed(root),
    )
    const wrong = specError(request.spec) ?? Result.getOrUndefined(Result.flip(own))
    this.#state = "pending"
    this.#await(reply, () =>
      wrong
        ? Result.fail({ ...wrong, status: 500, message: `error updating cluster settings: ${wrong.message}` })
        : Result.succeed(this.identity?.nodeId ?? ""),
    )
    const attempt = ++this.#attempt
    const spec = initialSpec(wrong ? defaultClusterSpec : request.spec)
    bootstrapSwarm(
      this.#platform,
      { ...settings.success, spec, availability: request.availability, ownRoot: Result.getOrUndefined(own) },
      (identity, unlockKey) => {
        if (attempt === this.#attempt) this.#start(identity, unlockKey)
      },
    )
  }

  /** Carries out `--force-new-cluster`. That drops the other managers, so invalid settings are refused first. */
  #recover(
    addresses: Pick<Identity, "addr" | "advertiseAddr" | "listenAddr">,
    given: ClusterSpec,
    reply: Reply<string>,
  ): void {
    const wrong = specError(given) ?? Result.getOrUndefined(Result.flip(customRoot(given.CAConfig)))
    if (wrong) {
      reply(Result.fail(wrong))
      return
    }

    const recovered: Reply<string> = (nodeId) => {
      if (Result.isFailure(nodeId)) reply(nodeId)
      else
        this.#applySettings(given, settingsRetries, (applied) =>
          reply(Result.isFailure(applied) ? Result.fail(words.recoveredWithoutSettings(applied.failure)) : nodeId),
        )
    }
    this.#state = "pending"
    this.#await(recovered, () => Result.succeed(this.identity?.nodeId ?? ""))
    this.runtime.forceNewCluster(addresses)
  }

  #applySettings(given: ClusterSpec, retries: number, reply: Reply): void {
    const { cluster } = this.runtime
    if (cluster === undefined) {
      reply(Result.fail(words.noManager))
      return
    }
    const spec = withGivenSettings(cluster.Spec, given)
    if (JSON.stringify(spec) === JSON.stringify(cluster.Spec)) {
      reply(Result.succeed(null))
      return
    }

    const noRotation = { rotateWorkerToken: false, rotateManagerToken: false, rotateUnlockKey: false }
    this.update({ version: cluster.Version.Index, spec, ...noRotation }, (answer) => {
      const isOvertaken = Result.isFailure(answer) && answer.failure.message === outOfSequence.message
      if (isOvertaken && retries > 0) this.#applySettings(given, retries - 1, reply)
      else reply(answer)
    })
  }

  /** POST /drydock/restore. */
  restore(request: RestoreRequest, backup: Uint8Array, reply: Reply<Restored>): void {
    const platform = this.#platform
    const prepared =
      this.#state === "inactive" ? prepareRestore(platform, request, backup) : Result.fail(words.alreadyPart)
    if (Result.isFailure(prepared)) {
      reply(Result.fail(prepared.failure))
      return
    }

    const { cluster, admission, addresses, save, formerPeers, result } = prepared.success
    const attempt = ++this.#attempt
    this.#state = "pending"
    this.#await(reply, () => Result.succeed(result))

    platform.authority.issue(cluster.RootCA, admission, signingAuthority(cluster)?.expiry ?? 0, (certificate) => {
      if (attempt !== this.#attempt) return
      const identity = { ...admission, certificate, ...addresses }
      const failed = () => this.#refuse(apiError(500, "the backup could not be written to disk: see the daemon's log"))
      checkManagersStopped(platform, identity, formerPeers, (refusal) => {
        if (attempt !== this.#attempt) return
        if (refusal) this.#refuse(refusal)
        else this.#ifAble(identity, () => this.runtime.restore(identity, cluster.UnlockKey, save, failed))
      })
    })
  }

  /** POST /swarm/join. */
  join(request: JoinRequest, reply: Reply<null>): void {
    const error = this.#joinError(request)
    const addresses = error ? Result.fail(error) : addressesOf(request, this.#platform)
    if (Result.isFailure(addresses)) {
      reply(Result.fail(addresses.failure))
      return
    }
    this.#state = "pending"
    this.#await(reply, () => Result.succeed(null))
    this.#joining = new JoinClient(this.#platform, {
      remotes: request.remoteAddrs.map(withPort),
      token: request.token.trim(),
      availability: request.availability,
      reached: () => this.runtime.noteProgress(),
      admitted: ({ admission, certificate }) => {
        this.#joining = undefined
        this.#start({ ...admission, certificate, ...addresses.success }, undefined)
      },
      refused: (refusal) => {
        this.#joining = undefined
        this.#state = "inactive"
        this.#fail(refusal)
      },
    })
    this.#joining.start()
  }

  #joinError(request: JoinRequest): ApiError | undefined {
    if (this.#state !== "inactive") return words.alreadyPart
    if (request.remoteAddrs.length === 0) return words.noRemote
    if (request.remoteAddrs.includes("")) return words.emptyRemote
    if (request.token === "") return words.noToken
    if (parseToken(request.token) === undefined) return words.malformedToken
    const refusal = descriptionRefusal(this.#platform.describe())
    return refusal === undefined ? undefined : words.undescribable(refusal)
  }

  /** POST /swarm/unlock. */
  unlock(key: string, reply: Reply<null>): void {
    const opened = this.#opened(key.trim())
    if (Result.isFailure(opened)) {
      reply(Result.fail(opened.failure))
      return
    }
    this.#state = "active"
    this.#error = ""
    this.runtime.start(opened.success, key.trim())
    this.runtime.storage.whenLoaded(() => reply(Result.succeed(null)))
  }

  #opened(key: string): Answer<Identity> {
    if (this.#state !== "locked") return Result.fail(words.notLocked)
    if (!isUnlockKey(key)) return Result.fail(words.malformedKey)
    const identity = this.#platform.identity.unlock(key)
    return identity ? Result.succeed(identity) : Result.fail(words.wrongKey)
  }

  /** POST /swarm/update, with new secrets from the platform in case it needs them. */
  update(update: SwarmUpdate, reply: Reply): void {
    const { identity } = this
    const { cluster } = this.runtime
    if (cluster?.RootCA === undefined || identity === undefined) {
      reply(Result.fail(words.noManager))
      return
    }
    const own = customRoot(update.spec.CAConfig)
    if (Result.isFailure(own)) {
      reply(own)
      return
    }
    // The client is about to rely on a new unlock key, so this node's identity has to be stored with it first.
    const updated: Reply = (answer) => {
      if (this.runtime.cluster?.UnlockKey === cluster.UnlockKey) reply(answer)
      else this.runtime.storage.whenStored((isDurable) => reply(isDurable ? answer : Result.fail(words.keyNotStored)))
    }
    const rotate = needsRootRotation(cluster, update.spec)
    const { CAConfig: config } = update.spec
    this.#platform.authority.secrets(
      { cluster: { ...cluster, RootCA: cluster.RootCA }, config, rotate, own: own.success, identity },
      (secrets) => {
        if (Result.isFailure(secrets)) reply(secrets)
        else this.control.request({ op: "swarm.update", ...update, secrets: secrets.success }, updated)
      },
    )
  }

  /** POST /swarm/leave. */
  leave(force: boolean, reply: Reply<null>): void {
    const moving = force ? undefined : this.agent?.leavingVolume
    if (this.#state === "inactive") reply(Result.fail(words.notPart))
    else if (this.#state === "locked" && !force) reply(Result.fail(words.lockedLeave))
    else if (this.identity === undefined) {
      // The node is locked or still joining, so there is no manager to notify.
      this.runtime.reset()
      this.#leaving.push(reply)
      this.#left()
    } else if (this.manager?.isMember === true && !force) this.#warn(reply)
    else if (moving !== undefined) reply(Result.fail(words.volumeIsMoving(moving)))
    else this.#leaveUnlessNeeded(this.identity.nodeId, reply)
  }

  /**
   * Leaves, unless this manager has the only copy of a shipped image. Without a quorum the others cannot copy it, so
   * the manager may leave anyway.
   */
  #leaveUnlessNeeded(nodeId: string, reply: Reply<null>): void {
    const leave = (): void => {
      if (this.identity?.nodeId !== nodeId) reply(Result.fail(words.notPart))
      else if (this.#leaving.push(reply) === 1) this.runtime.leave()
    }
    const refusal = this.manager && onlyCopyError(this.manager.store, nodeId)
    if (refusal === undefined) leave()
    else
      this.control.request({ op: "swarm.inspect" }, (answer) =>
        Result.isSuccess(answer) ? reply(Result.fail(refusal)) : leave(),
      )
  }

  #start(identity: Identity, unlockKey: string | undefined): void {
    this.#ifAble(identity, () => this.runtime.join(identity, unlockKey))
  }

  /** Calls `start` if the host can take on a new identity. A manager must be able to listen. */
  #ifAble(identity: Identity, start: () => void): void {
    const { links, cannotManage } = this.#platform
    const unable = identity.role === "manager" ? cannotManage?.() : undefined
    if (unable !== undefined) {
      this.#refuse(words.cannotManage(unable))
      return
    }
    if (identity.role !== "manager" || links.tryListen === undefined) {
      start()
      return
    }
    const attempt = this.#attempt
    links.tryListen(identity.listenAddr, (why) => {
      if (attempt !== this.#attempt) return
      if (why === undefined) start()
      else this.#refuse(words.cannotListen(why))
    })
  }

  #refuse(error: ApiError): void {
    this.#state = "inactive"
    // If the client's wait has timed out, GET /info has the reason.
    this.#error = this.#waiting === undefined ? error.message : ""
    this.#fail(error)
  }

  /** Refuses to let a manager leave without force, and explains what that would mean. */
  #warn(reply: Reply<null>): void {
    this.control.request({ op: "node.list", filters: { role: ["manager"] } }, (answer) => {
      if (Result.isFailure(answer)) {
        reply(Result.fail(words.managerLeavesBlindly))
        return
      }
      // The answer to node.list comes from listNodes(). Requests treat answers only as bodies to pass on, so the type
      // is lost.
      const nodes = (answer.success as ReadonlyArray<Node>).filter((node) => node.ManagerStatus !== undefined)
      const reachable = nodes.filter((node) => node.ManagerStatus?.Reachability === "reachable").length
      reply(Result.fail(words.managerLeaves({ reachable, unreachable: nodes.length - reachable })))
    })
  }

  #ready(): void {
    if (this.#state === "pending") this.#state = "active"
    this.#error = ""
    const waiting = this.#waiting
    this.#waiting = undefined
    waiting?.cancel()
    waiting?.ready()
  }

  #left(): void {
    this.#attempt++
    this.#joining?.stop()
    this.#joining = undefined
    this.#state = "inactive"
    this.#error = ""
    this.#fail(words.notPart)
    const replies = this.#leaving
    this.#leaving = []
    this.runtime.storage.whenStored((isDurable) => {
      for (const reply of replies) reply(isDurable ? Result.succeed(null) : Result.fail(words.identityNotDeleted))
    })
  }

  #await<A>(reply: Reply<A>, answer: () => Answer<A>): void {
    // After a timeout, the node keeps trying.
    const cancel = startReadyTimeout(this.#platform, this.runtime, () => {
      const { certificateProblem: problem, disk } = this.runtime
      const error = problem ? apiError(503, problem.message) : words.timedOutWith(disk)
      this.#error = error.message
      this.#fail(error)
    })
    this.#waiting = {
      failed: (error) => reply(Result.fail(error)),
      ready: () => reply(answer()),
      cancel,
    }
  }

  #fail(error: ApiError): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    waiting?.cancel()
    waiting?.failed(error)
  }
}
