import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Machine, StateFolder } from "./state.ts"

/** Daemons that answer at their sockets in the state folder. */
export interface Daemons {
  /** A daemon's address, with the port. */
  addressOf(name: string): string
  /** Repeats an attempt until it succeeds. Throws CliError, which says that the node did not do `what`. */
  waitUntil(name: string, what: string, attempt: (engine: Engine) => Promise<unknown>): Promise<void>
  onActive?(name: string, nodeId: string): void
}

/** Joins the nodes that are in no swarm. The first manager creates the swarm. */
export async function joinSwarm(
  folder: StateFolder,
  machines: ReadonlyArray<Machine>,
  daemons: Daemons,
): Promise<void> {
  const [first] = machines
  if (!first) return
  await checkUnlocked(folder, machines)

  const enter = async ({ name, role }: Machine): Promise<void> => {
    const address = daemons.addressOf(name)
    const body = { ListenAddr: address, AdvertiseAddr: address }
    if (name === first.name) return folder.engine(name).post("/swarm/init", { body: { ...body, Spec: {} } })

    const { JoinTokens } = await api.inspectSwarm(folder.engine(first.name))
    const JoinToken = role === "manager" ? JoinTokens.Manager : JoinTokens.Worker
    const RemoteAddrs = [daemons.addressOf(first.name)]
    await folder.engine(name).post("/swarm/join", { body: { ...body, RemoteAddrs, JoinToken } })
  }

  for (const machine of machines) {
    if ((await swarmOf(folder.engine(machine.name))).LocalNodeState === "inactive") await enter(machine)
    await daemons.waitUntil(machine.name, "become active", async (engine) => {
      const { LocalNodeState, NodeID = "", Error: error } = await swarmOf(engine)
      if (LocalNodeState !== "active") throw new Error(error || `it is ${LocalNodeState}`)
      daemons.onActive?.(machine.name, NodeID)
    })
  }
}

/** Throws if a manager is locked. With autolock, restarted managers wait for the key, which only the user has. */
async function checkUnlocked(folder: StateFolder, machines: ReadonlyArray<Machine>): Promise<void> {
  const commands: Array<string> = []
  for (const { name } of machines) {
    const { LocalNodeState } = await swarmOf(folder.engine(name))
    if (LocalNodeState === "locked") commands.push(`  docker -H ${shellWord(folder.host(name))} swarm unlock`)
  }
  if (commands.length === 0) return
  throw new CliError(`the swarm has autolock, and restarted managers wait for its key:\n${commands.join("\n")}`)
}

const swarmOf = async (engine: Engine): Promise<api.SwarmInfo> => (await api.getInfo(engine)).Swarm ?? {}
