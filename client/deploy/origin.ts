import type { ReleaseOptions } from "../../nodes/protocol/release.ts"
import type { Caller } from "../caller.ts"
import { accountName, commitOf } from "./checkout.ts"
import type { DeployContext } from "./options.ts"

/** Who deploys, and which commit of the repository around `folder`. In CI, the user is whoever started the job. */
export async function originOf(
  env: Caller["env"],
  folder?: string,
  { isAnonymous }: Pick<DeployContext, "isAnonymous"> = {},
): Promise<Pick<ReleaseOptions, "commit" | "user">> {
  const names = ["DRYDOCK_USER", "GITHUB_ACTOR", "GITLAB_USER_LOGIN", "SUDO_USER", "USER", "USERNAME", "LOGNAME"]
  const user = names.map((name) => env[name]).find(Boolean)
  // Without a PATH, as in a simulation, neither git nor the user's account is consulted, so that nothing of this
  // machine reaches the cluster.
  const isOnMachine = !isAnonymous && Boolean(env.PATH ?? env.Path)
  const found = folder && isOnMachine ? await commitOf(folder) : undefined
  const commit = folder && (env.DRYDOCK_COMMIT || found || env.GITHUB_SHA || env.CI_COMMIT_SHA)
  const name = user ?? (isOnMachine ? accountName() : undefined)
  return { ...(commit && { commit }), ...(name && { user: name }) }
}
