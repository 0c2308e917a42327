import * as api from "../../../client/api/index.ts"
import type { ContainerMachines } from "../../../client/container-nodes/machines.ts"
import { nodeProgram } from "../../../client/container-nodes/scripts.ts"
import { CliError } from "../../../client/errors.ts"
import { limitAfter, poll } from "../../../client/poll.ts"
import { networksLabel } from "../../../core/model/node.ts"
import { messageOf } from "../../../core/thrown.ts"
import type { Cli } from "../../cli.ts"
import { nodePort } from "../addresses.ts"
import { type Daemons, joinSwarm } from "../join.ts"
import type { Machine, StateFolder } from "../state.ts"

/** How long to wait for a node that hangs. One that exits is noticed at once. */
const timeout_ms = 300_000

export function checkPlatform(): void {
  if (process.platform === "win32") throw new CliError("nodes in containers need Unix sockets: run this command in WSL")
}

/**
 * Returns NAME=VALUE for each of these variables that is set in the user's shell. The daemons get them, as those of
 * plain `up` do.
 */
export const passedOn = ({ env }: Cli, names: ReadonlyArray<string>): ReadonlyArray<string> =>
  names.flatMap((name) => (env[name] ? `${name}=${env[name]}` : []))

export const waitingFor =
  (cli: Pick<Cli, "now" | "sleep">, folder: StateFolder, containers: ContainerMachines): Daemons["waitUntil"] =>
  async (name, what, attempt) => {
    const limit = limitAfter(cli, timeout_ms)
    await poll(cli, async () => {
      try {
        await attempt(folder.engine(name))
        return true
      } catch (error) {
        const node = await containers.find(name)
        if (node.isRunning && !limit.isOver) return undefined
        const reason = node.isRunning ? messageOf(error) : "it has exited"
        throw new CliError(`${name} did not ${what}: ${reason}. Its log ends with:\n${await containers.log(node)}`)
      }
    })
  }

/** Waits for nodes that have been started, and makes them a swarm. */
export async function formCluster(
  cli: Cli,
  folder: StateFolder,
  containers: ContainerMachines,
  machines: ReadonlyArray<Machine>,
): Promise<void> {
  const waitUntil = waitingFor(cli, folder, containers)
  const addresses = new Map((await containers.list()).map(({ name, address }) => [name, address]))
  await Promise.all(machines.map(({ name }) => waitUntil(name, "start", (engine) => api.listVolumes(engine))))
  const ids = new Map<string, string>()
  await joinSwarm(folder, machines, {
    waitUntil,
    addressOf: (name) => `${addresses.get(name) ?? ""}:${nodePort}`,
    onActive: (name, id) => ids.set(name, id),
  })

  // The user may have changed the roles since the first `up`.
  const infos = await Promise.all(machines.map(({ name }) => api.getInfo(folder.engine(name))))
  const manager = folder.engine(machines.find((_, i) => infos[i]?.Swarm?.ControlAvailable)?.name ?? "")
  for (const [name, id] of ids) {
    let hasOverlays = true
    await waitUntil(name, "become ready", async () => {
      const { Status, Description } = await api.inspectNode(manager, id)
      if (Status.State !== "ready") throw new CliError(`it is ${Status.State}`)
      hasOverlays = Description.Engine.Labels?.[networksLabel] === undefined
    })
    if (hasOverlays) continue
    const check = [nodeProgram, "/opt/drydock/dist/cli/main.js", "daemon", "--check"]
    const { output } = await containers.run(await containers.find(name), ...check)
    throw new CliError(`this engine's kernel cannot connect the nodes. The check of ${name} says:\n${output}`)
  }
}
