import { rmSync } from "node:fs"
import { httpEngine } from "../../../client/connection/http.ts"
import { createSocketFolder } from "../../../client/connection/socket-folder.ts"
import { ensureNodeImage } from "../../../client/container-nodes/image.ts"
import { ContainerMachines } from "../../../client/container-nodes/machines.ts"
import { type ClusterId, createNodes, newClusterId } from "../../../client/container-nodes/objects.ts"
import type { OuterEngine } from "../../../client/container-nodes/outer-engine.ts"
import { removeLeftovers, removeRehearsal, startOwner } from "../../../client/container-nodes/owner.ts"
import { inheritFrom } from "../../../client/container-nodes/surroundings.ts"
import { Tunnels } from "../../../client/container-nodes/tunnels.ts"
import { CliError } from "../../../client/errors.ts"
import { failoverEngine } from "../../../client/managers/failover.ts"
import { Managers } from "../../../client/managers/managers.ts"
import { counted } from "../../../core/counted.ts"
import type { Cli } from "../../cli.ts"
import { formCluster, passedOn } from "../../up/containers/boot.ts"
import { withInterrupts } from "../../up/interrupts.ts"
import { StateFolder } from "../../up/state.ts"
import { withParts } from "../../written.ts"
import { nodeNames } from "./project.ts"

export interface RealCluster {
  readonly id: ClusterId
  /** The command context for the cluster. Its engine is any manager that can serve a request. */
  readonly cli: Cli
  readonly folder: StateFolder
  readonly machines: ContainerMachines
}

interface Options {
  readonly outer: OuterEngine
  readonly baseImage: string
  readonly isClosed: boolean
}

/** Starts three nodes for `use`, and removes all of it afterwards, also after a signal. */
export async function withRealCluster<A>(
  caller: Cli,
  { outer, baseImage, isClosed }: Options,
  use: (cluster: RealCluster) => Promise<A>,
): Promise<A> {
  const { engine } = outer
  const removed = await removeLeftovers(engine)
  if (removed > 0) caller.err(`Removed the nodes of ${counted(removed, "rehearsal")} that did not finish\n`)
  const inherited = inheritFrom(outer, caller)
  const image = await ensureNodeImage(caller, outer, baseImage)

  return withInterrupts(caller, async (interruptible) => {
    const path = createSocketFolder()
    if (path === undefined) throw new CliError("cannot create a temporary folder for the nodes' sockets")
    const folder = new StateFolder(path)
    const id = newClusterId("rehearsal")
    const machines = new ContainerMachines(engine, id)
    const tunnels = new Tunnels(machines)
    const cli = connectedTo(folder, interruptible)
    try {
      cli.err(`Starting ${nodeNames.length} nodes in privileged containers on ${outer.name}\n`)
      await startOwner(engine, id, image)
      const env = [
        "DRYDOCK_ALLOW=host-namespaces",
        ...(isClosed ? [] : inherited),
        ...passedOn(cli, ["DRYDOCK_ELECTION_TIMEOUT"]),
      ]
      await createNodes(engine, id, { names: nodeNames, image, isClosed, env })
      for (const name of nodeNames) {
        await tunnels.serveApi(name, folder.socketPath(name))
        await machines.start(name)
      }
      await formCluster(
        cli,
        folder,
        machines,
        nodeNames.map((name) => ({ name, role: "manager" })),
      )
      return await use({ id, cli, folder, machines })
    } finally {
      cli.err("Removing the nodes\n")
      tunnels.close()
      rmSync(path, { recursive: true, force: true })
      await removeRehearsal(engine, id)
    }
  })
}

/**
 * Returns a `Cli` for the rehearsal's nodes. Nothing in it leads to the cluster or the builder that the user's shell
 * names.
 */
function connectedTo(folder: StateFolder, cli: Cli): Cli {
  const [host = "", ...others] = nodeNames.map((name) => folder.host(name))
  const managers = new Managers({ hosts: [host, ...others], connect: (to) => httpEngine(to, "drydock-rehearse") })
  const env = { ...cli.env, DOCKER_HOST: host, DOCKER_CONTEXT: "", BUILDX_BUILDER: "default" }
  return withParts(cli, { engine: failoverEngine(managers), host, others, hostOption: host, tls: undefined, env })
}
