import * as Result from "effect/Result"
import { type Answer, type ApiError, apiError, outOfSequence, rpcError } from "../../../core/errors.ts"
import { hours, nanosToMillis } from "../../../core/instant.ts"
import { type Cluster, type ClusterSpec, defaultClusterSpec } from "../../../core/model/cluster.ts"
import type { JoinTokens, RootCa } from "../../../core/model/root-ca.ts"
import { splitCertificates } from "../../transport/ca/root-ca.ts"
import type { ControlContext } from "./context.ts"
import type { Secrets, SwarmUpdate } from "./request.ts"
import { clusterOf } from "./swarm.ts"

/** POST /swarm/update: replaces the spec and rotates the requested secrets (swarmkit controlapi/cluster.go). */
export function updateSwarm(context: ControlContext, update: SwarmUpdate, secrets: Secrets): Answer<null> {
  const cluster = clusterOf(context.tx)
  if (cluster === undefined) return Result.fail(apiError(500, "swarm not found"))
  const error = nameError(update.spec) ?? specError(update.spec)
  if (error) return Result.fail(error)
  if (update.version !== cluster.Version.Index) return Result.fail(outOfSequence)
  const { RootCA, JoinTokens: tokens } = cluster
  const { UnlockKey: _, ...open } = cluster
  const key = unlockKeyAfter(cluster, update, secrets)
  const rotates = RootCA !== undefined && needsRootRotation(cluster, update.spec) && secrets.rotation !== undefined
  context.tx.update("clusters", {
    ...open,
    Spec: stored(update.spec),
    ...(key !== undefined && { UnlockKey: key }),
    ...(tokens && { JoinTokens: tokensAfter(tokens, update, secrets) }),
    ...(rotates ? { RootRotation: secrets.rotation, RootRotationInProgress: true } : rootsAfter(cluster, secrets)),
  })
  return Result.succeed(null)
}

/** GET /swarm/unlockkey. Empty if autolock is off. */
export const unlockKey = (context: ControlContext): Answer<{ readonly UnlockKey: string }> =>
  Result.succeed({ UnlockKey: clusterOf(context.tx)?.UnlockKey ?? "" })

/** The error for an invalid cluster spec. */
export function specError(spec: ClusterSpec): ApiError | undefined {
  const expiry = spec.CAConfig.NodeCertExpiry
  if (expiry !== undefined && expiry !== 0 && nanosToMillis(expiry) < hours(1)) {
    return rpcError("InvalidArgument", "minimum certificate expiry time is: 1h0m0s")
  }
  if (spec.Dispatcher.HeartbeatPeriod !== undefined && spec.Dispatcher.HeartbeatPeriod < 0) {
    return rpcError("InvalidArgument", "heartbeat time period cannot be a negative duration")
  }
  return undefined
}

/** The error for renaming a swarm, which is not allowed. */
export const nameError = ({ Name }: ClusterSpec): ApiError | undefined =>
  Name === "default" ? undefined : apiError(400, 'swarm spec must be named "default"')

/** The stored form of an updated spec. Like in Swarm, missing fields become zero. */
export function stored(spec: ClusterSpec): ClusterSpec {
  const { SigningCACert: _, SigningCAKey: __, ...CAConfig } = spec.CAConfig
  return {
    ...spec,
    Labels: spec.Labels ?? {},
    Orchestration: { TaskHistoryRetentionLimit: 0, ...spec.Orchestration },
    Raft: { KeepOldSnapshots: 0, ElectionTick: 0, HeartbeatTick: 0, ...withoutZeros(spec.Raft) },
    Dispatcher: withoutZeros(spec.Dispatcher),
    CAConfig: withoutZeros(CAConfig),
    EncryptionConfig: { AutoLockManagers: spec.EncryptionConfig.AutoLockManagers ?? false },
  }
}

/** The spec of a new swarm, with Swarm's defaults. */
export const initialSpec = (spec: ClusterSpec): ClusterSpec => stored(withGivenSettings(defaultClusterSpec, spec))

/**
 * Applies the settings that `swarm init` was given to `base`. Clients send zero or false for settings that were not
 * given, so such values are mostly ignored, and autolock cannot be turned off here.
 */
export function withGivenSettings(base: ClusterSpec, given: ClusterSpec): ClusterSpec {
  const { KeepOldSnapshots } = given.Raft
  return {
    ...base,
    ...(given.Labels && Object.keys(given.Labels).length > 0 && { Labels: given.Labels }),
    Orchestration: { ...base.Orchestration, ...given.Orchestration },
    Raft: { ...base.Raft, ...withoutZeros(given.Raft), ...(KeepOldSnapshots === 0 && { KeepOldSnapshots }) },
    Dispatcher: { ...base.Dispatcher, ...withoutZeros(given.Dispatcher) },
    CAConfig: { ...base.CAConfig, ...withoutZeros(given.CAConfig) },
    TaskDefaults: { ...base.TaskDefaults, ...given.TaskDefaults },
    ...(given.EncryptionConfig.AutoLockManagers && { EncryptionConfig: given.EncryptionConfig }),
  }
}

const withoutZeros = <T extends object>(part: T): Partial<T> =>
  Object.fromEntries(Object.entries(part).filter(([, value]) => value !== 0)) as Partial<T>

/** Whether an update asks for a new root certificate: by giving another one, or by changing ForceRotate. */
export function needsRootRotation({ RootCA, RootRotation, Spec }: Cluster, { CAConfig }: ClusterSpec): boolean {
  const [own] = splitCertificates(CAConfig.SigningCACert ?? "")
  if (own !== undefined) return own !== (RootRotation?.Root ?? RootCA)?.CACert
  return (CAConfig.ForceRotate ?? 0) !== (Spec.CAConfig.ForceRotate ?? 0)
}

function unlockKeyAfter(cluster: Cluster, update: SwarmUpdate, secrets: Secrets): string | undefined {
  if (update.spec.EncryptionConfig.AutoLockManagers !== true) return undefined
  if (cluster.UnlockKey === undefined || update.rotateUnlockKey) return secrets.unlockKey
  return cluster.UnlockKey
}

/** Adds or removes the key of the signing root certificate, as the user's update asks. */
function rootsAfter({ RootCA, RootRotation }: Cluster, { own }: Secrets): Pick<Cluster, "RootCA" | "RootRotation"> {
  const keyed = (root: RootCa) => (own?.CACert === root.CACert ? { ...root, CAKey: own.CAKey } : root)
  if (RootRotation) return { RootRotation: { ...RootRotation, Root: keyed(RootRotation.Root) } }
  return RootCA ? { RootCA: keyed(RootCA) } : {}
}

const tokensAfter = (tokens: JoinTokens, update: SwarmUpdate, { tokens: fresh }: Secrets): JoinTokens => ({
  Worker: update.rotateWorkerToken ? fresh.Worker : tokens.Worker,
  Manager: update.rotateManagerToken ? fresh.Manager : tokens.Manager,
})
