import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import type { Swarm } from "../../client/types.ts"
import { shellWord } from "../../core/shell-word.ts"
import { messageOf } from "../../core/thrown.ts"
import type { Cli } from "../cli.ts"

export const getSwarm = (cli: Cli): Promise<Swarm> => api.inspectSwarm(cli.engine)

/** Prints the command to join the swarm. Prints nothing if the answering node is not a manager. */
export async function printJoinCommand(cli: Cli, nodeId: string, role: "worker" | "manager"): Promise<void> {
  const node = await api.inspectNode(cli.engine, nodeId)
  const { JoinTokens } = await getSwarm(cli)
  if (node.ManagerStatus === undefined) return
  const token = role === "worker" ? JoinTokens.Worker : JoinTokens.Manager
  cli.out(
    `To add a ${role} to this swarm, run the following command:\n\n    drydock swarm join --token ${shellWord(token)} ${shellWord(node.ManagerStatus.Addr)}\n\n`,
  )
}

export async function unlockKey(cli: Cli): Promise<string> {
  try {
    return (await api.getUnlockKey(cli.engine)).UnlockKey ?? ""
  } catch (error) {
    throw new CliError(`could not fetch unlock key: ${messageOf(error)}`)
  }
}

export function printUnlockCommand(cli: Cli, key: string): void {
  if (key === "") return
  cli.out(
    `To unlock a swarm manager after it restarts, run the \`drydock swarm unlock\`
command and provide the following key:

    ${key}

Remember to store this key in a password manager, since without it you
will not be able to restart the manager.
`,
  )
}
