import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import { NewerDataError } from "../../../core/format.ts"
import { newId } from "../../../core/id.ts"
import type { Instant } from "../../../core/instant.ts"
import type { Cluster } from "../../../core/model/cluster.ts"
import { type Availability, hostName, type Node, unknownDescription } from "../../../core/model/node.ts"
import type { RootCa } from "../../../core/model/root-ca.ts"
import type { Random } from "../../../core/random.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { checksum, none, type Save } from "../../../raft/index.ts"
import { pauseSchedules } from "../../../scheduler/triggers/runs.ts"
import { unconfirmHomes } from "../../../scheduler/volumes/recovery.ts"
import type { Admission } from "../../manager/controlapi/admission.ts"
import { clusterOf } from "../../manager/controlapi/swarm.ts"
import { recordRestore } from "../../manager/history/recorder.ts"
import { managersIn } from "../../manager/member-directory.ts"
import { awaitNodes, retireManagers } from "../../manager/recovery.ts"
import type { ManagerAddress } from "../../protocol/dispatcher.ts"
import { type Addresses, addressesOf } from "../addresses.ts"
import { wallTime } from "../certificate-validity.ts"
import type { Platform } from "../platform.ts"
import { type Backup, newerBackup, parseBackup } from "./format.ts"

/** The parameters of POST /drydock/restore, without its body. */
export interface RestoreRequest {
  readonly listenAddr: string
  readonly advertiseAddr: string
  readonly dataPathAddr?: string
  /** The availability of the restored manager. Default: that of the node which the host replaces, or else active. */
  readonly availability?: Availability
}

/** The response to POST /drydock/restore. */
export interface Restored {
  readonly NodeID: string
  /** When the backup was made. */
  readonly CreatedAt: string
  /** The hostname of the node whose ID and labels this host has taken over. */
  readonly Replaces?: string
  /** Where the backup's managers listened, which is where its other nodes look for them. */
  readonly ManagerAddrs: ReadonlyArray<string>
  readonly Addr: string
  readonly OtherNodes: number
  readonly AutoLock: boolean
}

interface RestoringHost extends Addresses {
  readonly hostname: string
  readonly availability: Availability | undefined
  /** The time by the wall clock. */
  readonly now: Instant
  readonly random: Random
}

/** A swarm with one manager, as that manager has to store it. */
interface RestoredSwarm {
  readonly cluster: Cluster & { readonly RootCA: RootCa }
  readonly admission: Admission
  readonly save: Save
  /**
   * The backup's other managers, if this host has the address of one of its managers. Empty otherwise, so that a
   * restore at another address contacts nobody.
   */
  readonly formerPeers: ReadonlyArray<ManagerAddress>
  readonly result: Restored
}

/**
 * Turns a backup into the state of a swarm whose only manager is this host. The backup's other managers become workers,
 * and their Raft members are removed, as after `swarm init --force-new-cluster`. Nothing is stored yet.
 */
export const prepareRestore = (
  platform: Platform,
  request: RestoreRequest,
  bytes: Uint8Array,
): Answer<RestoredSwarm & { readonly addresses: Addresses }> =>
  Result.gen(function* () {
    const addresses = yield* addressesOf(request, platform)
    const backup = yield* parseBackup(bytes)
    const swarm = yield* readBackup(backup, {
      ...addresses,
      hostname: platform.describe().Hostname,
      availability: request.availability,
      now: wallTime(platform),
      random: platform.random,
    })
    const error = platform.authority.rootError?.(swarm.cluster.RootCA)
    if (error !== undefined) return yield* refuse(400, `the backup cannot be restored: ${error}`)
    return { ...swarm, addresses }
  })

function readBackup(backup: Backup, host: RestoringHost): Answer<RestoredSwarm> {
  try {
    return withOnlyManager(backup, host)
  } catch (error) {
    // The snapshot's reader throws, and its objects are not validated.
    return refuse(400, error instanceof NewerDataError ? newerBackup(backup.header.Release) : "the backup is damaged")
  }
}

function withOnlyManager({ header, snapshot }: Backup, host: RestoringHost): Answer<RestoredSwarm> {
  const store = ClusterStore.decode(snapshot)
  const cluster = clusterOf(store)
  if (cluster?.RootCA === undefined) return refuse(400, "the backup has no root certificate")

  const members = store.find("nodes", "group", "member")
  const managers = managersIn(store)
  const others = managers.filter(({ addr }) => addr !== host.advertiseAddr)
  const predecessor = predecessorOf(store, host)

  const tx = store.begin(host.now)
  const raftId = retireManagers(tx)
  const nodeId = becomeManager(tx, predecessor, raftId, host)
  unconfirmHomes(tx, members.length)
  // At another address no node finds this manager, but their containers run on until they leave.
  awaitNodes(tx, nodeId)
  pauseSchedules(tx)
  recordRestore(tx, { NodeID: nodeId, Node: hostName(host.hostname), BackupAt: header.CreatedAt })

  const index = store.index + 1
  store.apply(tx.changeSet(), index)
  const data = store.encode()
  const removed = members.flatMap(({ RaftID }) => RaftID ?? []).sort((a, b) => a - b)
  const configuration = { voters: [raftId], outgoing: [], learners: [], joining: [], demoted: [], removed }
  return Result.succeed({
    cluster: { ...cluster, RootCA: cluster.RootCA },
    admission: {
      nodeId,
      role: "manager",
      clusterId: cluster.ID,
      raftId,
      managers: [{ nodeId, addr: host.advertiseAddr }],
    },
    save: {
      hardState: { term: 1, vote: none, commit: index },
      snapshot: { index, term: 1, configuration, data, checksum: checksum(data) },
      compactTo: index,
      entries: [],
    },
    formerPeers: others.length < managers.length ? others : [],
    result: {
      NodeID: nodeId,
      CreatedAt: header.CreatedAt,
      ...(predecessor && { Replaces: predecessor.Description.Hostname }),
      ManagerAddrs: managers.map(({ addr }) => addr).sort(),
      Addr: host.advertiseAddr,
      OtherNodes: store.count("nodes") - 1,
      AutoLock: cluster.UnlockKey !== undefined,
    },
  })
}

/**
 * The node that the host replaces. Other nodes expect a manager's ID at that manager's address, so the address decides.
 * Failing that, a host with a node's name keeps that node's labels and tasks.
 */
function predecessorOf(store: ClusterStore, { advertiseAddr, hostname }: RestoringHost): Node | undefined {
  const manager = store.find("nodes", "group", "member").find((node) => node.ManagerStatus?.Addr === advertiseAddr)
  const named = store.find("nodes", "name", hostName(hostname))
  return manager ?? (named.length === 1 ? named[0] : undefined)
}

/** Makes this host's node a manager, and returns the node's ID. */
function becomeManager(tx: Transaction, predecessor: Node | undefined, RaftID: number, host: RestoringHost): string {
  const Availability = host.availability ?? predecessor?.Spec.Availability ?? "active"
  const manager = {
    Spec: { Labels: {}, ...predecessor?.Spec, Role: "manager", Availability },
    Role: "manager",
    RaftID,
    Status: { State: "unknown", Addr: host.addr },
    ManagerStatus: { Reachability: "reachable", Addr: host.advertiseAddr, RaftID },
  } as const
  if (predecessor) return tx.update("nodes", { ...predecessor, ...manager }).ID
  return tx.create("nodes", { ID: newId(host.random), Description: unknownDescription, ...manager }).ID
}
