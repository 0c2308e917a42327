// The process that `drydock up --containers` leaves running. It offers the nodes' APIs and published ports on this host.

import { createServer } from "node:http"
import { setTimeout as sleep } from "node:timers/promises"
import { ContainerMachines } from "../../../client/container-nodes/machines.ts"
import { connectTo } from "../../../client/container-nodes/outer-engine.ts"
import { relaySocket } from "../../../client/container-nodes/relay-client.ts"
import { listenPrivately, Tunnels } from "../../../client/container-nodes/tunnels.ts"
import { ifAnswered } from "../../../client/errors.ts"
import { findLivingManager } from "../living-manager.ts"
import { StateFolder } from "../state.ts"
import { LoopbackPorts } from "./ports.ts"
import { relayRoutes } from "./relay-routes.ts"
import { clusterOf, readContainerState } from "./state.ts"

const poll_ms = 1_000

async function relay(folder: StateFolder): Promise<void> {
  const state = readContainerState(folder)
  if (state === undefined) return
  const machines = new ContainerMachines(connectTo(state.engine, process.env), clusterOf(state))
  const tunnels = new Tunnels(machines)
  const ports = new LoopbackPorts(folder, machines, tunnels, state.isTemporary)

  /**
   * Finds a manager that answers in place of a stopped node, or returns undefined if the node runs. Only running nodes
   * are asked, so the search never starts another search.
   */
  async function replacementFor(node: string): Promise<string | undefined> {
    const running = ((await ifAnswered(machines.list())) ?? []).flatMap(({ name, isRunning }) =>
      isRunning ? name : [],
    )
    return running.includes(node) ? undefined : findLivingManager(folder, running)
  }

  process.umask(0o077)
  for (const { name } of state.machines)
    await tunnels.serveApi(name, folder.socketPath(name), () => replacementFor(name))
  await listenPrivately(createServer(relayRoutes({ folder, state, machines, ports })), relaySocket(folder.path))
  while (readContainerState(folder)?.id === state.id) {
    await ifAnswered(ports.update())
    await sleep(poll_ms)
  }
}

void relay(new StateFolder(process.argv[2] ?? "")).then(() => process.exit())
