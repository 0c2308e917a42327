import { type ApiError, apiError, rpcError } from "../../core/errors.ts"
import { type DiskReport, describeDisk } from "../../core/model/node.ts"

/**
 * The error of a host that is in no swarm. It has Docker's wording, like many below (moby daemon/cluster/errors.go).
 */

export const notPart = apiError(503, "This node is not part of a swarm")

export const alreadyPart = apiError(
  503,
  'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
)

export const timedOut = apiError(
  503,
  'Timeout was reached before node joined. The attempt to join the swarm will continue in the background. Use the "docker info" command to see the current swarm status of your node.',
)

export const timedOutWith = (disk: DiskReport | undefined): ApiError =>
  disk ? { ...timedOut, message: `${timedOut.message} (${describeDisk("this node", disk)})` } : timedOut

export const identityNotDeleted = apiError(
  500,
  "this node has left the swarm, but its disk is full or failing, so its identity may return after a reboot. The daemon keeps trying to delete it",
)

export const keyNotStored = apiError(
  500,
  "the unlock key has changed, but this node's disk is full or failing, so it may need the old key after a restart. Keep that one too: 'docker swarm unlock-key' prints the new one",
)

export const lockedLeave = apiError(
  503,
  "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.",
)

export const locked = apiError(
  503,
  'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.',
)

export const notLocked = apiError(409, "swarm is not locked")
export const malformedKey = apiError(400, "invalid key string")
export const wrongKey = apiError(401, "swarm could not be unlocked: invalid key provided")
export const noRemote = apiError(400, "at least 1 RemoteAddr is required to join")
export const emptyRemote = apiError(400, 'invalid remoteAddr "": invalid empty address')
export const noToken = rpcError("InvalidArgument", "A valid join token is necessary to join this cluster")
export const malformedToken = apiError(500, "invalid join token")

/**
 * The error when a manager's port is taken, or its address is not one of this host's (swarmkit manager/manager.go).
 * `why` is the system's error message.
 */
export const cannotListen = (why: string): ApiError =>
  apiError(500, `manager stopped: failed to listen on remote API address: ${why}`)

export const cannotManage = (why: string): ApiError => apiError(500, `this node cannot be a manager: ${why}`)

/** The error that GET /info shows until another manager has admitted this one again. */
export const lostState =
  "This manager's database is missing, so it asks the other managers to admit it again. If there are none, leave the swarm with --force and restore a backup."

export const noManager = apiError(
  503,
  'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
)

const onlyWay =
  "The only way to restore a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this message."

/** The error for a manager that tries to leave without force. `reachable` includes that manager. */
export function managerLeaves(managers: { readonly reachable: number; readonly unreachable: number }): ApiError {
  const { reachable, unreachable } = managers
  const participating = "You are attempting to leave the swarm on a node that is participating as a manager. "
  if (reachable === 1 && unreachable === 0) {
    const last =
      "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message. "
    return apiError(503, participating + last)
  }
  const left = `Removing this node leaves ${reachable - 1} managers out of ${reachable + unreachable}. `
  const lost = reachable - 2 <= unreachable ? `${left}Without a Raft quorum your swarm will be inaccessible. ` : ""
  return apiError(503, participating + lost + onlyWay)
}

/** The error for a node that tries to leave without force, while a move still needs its copy of a volume. */
export const volumeIsMoving = (volume: string): ApiError =>
  apiError(
    503,
    `Volume ${volume} is still being moved from this node, and its service would have to wait for it. 'drydock volume ls --cluster' on a manager shows the move. Use \`--force\` to leave anyway.`,
  )

/** The error for a manager that tries to leave without force, when the number of managers is unknown. */
export const managerLeavesBlindly = apiError(
  503,
  `You are attempting to leave the swarm on a node that is participating as a manager. ${onlyWay}`,
)

/**
 * The error for a new swarm's root certificate without a key. Swarm would create the swarm with a root of its own, and
 * replace that at once.
 */
export const noRootKey = apiError(
  501,
  "a new swarm needs the key of its root certificate: rotate to an external CA's root after the swarm is created",
)

export const undescribable = (reason: string): ApiError => apiError(400, `this engine cannot join a swarm: ${reason}`)

export const recoveredWithoutSettings = ({ message }: ApiError): ApiError =>
  apiError(
    500,
    `the swarm was recovered, but updating its settings failed: ${message}. Set them with "docker swarm update"`,
  )
