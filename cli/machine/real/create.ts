import * as api from "../../../client/api/index.ts"
import { CliError } from "../../../client/errors.ts"
import {
  type ClusterView,
  hasJoined,
  isManager,
  isWell,
  nameOf,
  nodeOf,
  viewCluster,
  withRoles,
  withTimeout,
} from "../../../client/servers/cluster.ts"
import { type Facts, readFacts } from "../../../client/servers/facts.ts"
import { apiAddress, type SavedServer } from "../../../client/servers/metadata.ts"
import { isPublic } from "../../../client/servers/ports.ts"
import {
  checkOwnContext,
  readCluster,
  type SavedCluster,
  saveCluster,
  savedCluster,
} from "../../../client/servers/saved.ts"
import type { Server } from "../../../client/servers/server.ts"
import {
  grantSocket,
  installPackage,
  installRequirements,
  startDaemon,
  uploadPackage,
} from "../../../client/servers/steps.ts"
import type { Cli } from "../../cli.ts"
import { carryOut, logIn, retry, type Step } from "./interaction.ts"
import { checkPorts, enterCluster, type MembershipOptions, planPeer } from "./membership.ts"
import { readPackage } from "./package.ts"

export interface CreateOptions extends MembershipOptions {
  readonly ssh: string
  readonly package: string
  readonly yes: boolean
}

interface Situation {
  readonly server: Server
  readonly ssh: string
  readonly facts: Facts
  readonly cluster: SavedCluster
  /** Undefined for the context's first server. */
  readonly view: ClusterView | undefined
}

/** The steps follow from what the host has, so an interrupted run needs no record. */
export async function createServer(cli: Cli, name: string, options: CreateOptions): Promise<void> {
  const ssh = `ssh://${options.ssh.replace(/^ssh:\/\//, "")}`
  if (!/^ssh:\/\/[^/,]+$/.test(ssh)) throw new CliError("--ssh takes [USER@]HOST[:PORT]")
  if (!/^[a-z\d][\w.-]{0,62}$/i.test(name)) throw new CliError(`invalid machine name: ${JSON.stringify(name)}`)
  const cluster = savedCluster(cli.env, cli.hostOption)
  checkOwnContext(cli.env, cluster)

  const server = await logIn(cli, { name, ssh })
  const facts = await readFacts(server)
  if (facts.isInDockerSwarm)
    throw new CliError(
      `${name} is in a swarm of Docker's own. Move its services with 'drydock migrate', or run 'docker swarm leave' there`,
    )
  const view = cluster.servers.length > 0 ? await viewCluster(cluster) : undefined
  const situation = { server, ssh, facts, cluster, view }
  if (facts.isNode) await checkMember(situation, options)

  const steps = facts.isNode ? [] : await setUpSteps(cli, situation, options)
  if (!facts.mayUseSocket)
    steps.push({
      title: `Add ${server.user} to the group docker, which has root's power`,
      run: () => grantSocket(server),
    })
  steps.push({ title: `Save ${name} in the context ${cluster.context}`, run: () => save(cli, situation) })

  cli.out(`${name} runs ${facts.system}${facts.isNode ? ", and is a node already" : ""}. The plan:\n`)
  await carryOut(cli, steps, options.yes)
  await report(cli, situation)
}

/** A host that is a node already is saved as it is. An empty context adopts the cluster of a manager. */
async function checkMember({ server, facts, cluster, view }: Situation, { role }: CreateOptions): Promise<void> {
  const { name } = server
  if (!facts.isRunning)
    throw new CliError(`${name} is in a swarm, but its daemon does not run: systemctl start drydock`)
  const { Swarm } = await api.getInfo(server.engine, withTimeout())
  if (Swarm?.LocalNodeState === "locked") throw new CliError(`${name} is locked: run 'drydock swarm unlock' there`)

  const nodes = view?.nodes ?? (Swarm?.ControlAvailable ? await api.listNodes(server.engine, withTimeout()) : [])
  const node = nodeOf({ nodeId: Swarm?.NodeID ?? "" }, nodes)
  if (node === undefined)
    throw new CliError(
      `${name} is in another swarm than that of the context ${cluster.context}. To give that up, run 'drydock swarm leave' there`,
    )
  if (nameOf(node) !== name)
    throw new CliError(`this host is in a swarm already, as ${nameOf(node)}. To save it as it is, use that name`)
  if (role && role !== node.Spec.Role)
    throw new CliError(`${name} is a ${node.Spec.Role}. Change that with 'drydock node promote' or 'demote'`)
}

async function setUpSteps(cli: Cli, situation: Situation, options: CreateOptions): Promise<Array<Step>> {
  const { server, facts, cluster, view } = situation
  const { name } = server
  if (view?.nodes.some((node) => nameOf(node) === name))
    throw new CliError(
      `the cluster has another node named ${name}. If that is gone for good: drydock --context ${cluster.context} node rm ${name}`,
    )
  const own = await planPeer(server, view?.nodes ?? [], options)
  if (view) await checkPorts(cli, own, cluster, view)
  const exposed = own.isTunnelled ? undefined : facts.addresses.find(isPublic)
  if (exposed) cli.err(`VXLAN has no authentication: keep its UDP port (4789) closed at ${exposed}, or pass --tunnel\n`)
  const content = readPackage(cli, options.package, facts.architecture)

  const start = async (): Promise<void> => {
    const settings = [`DRYDOCK_NODE_NAME=${name}`, ...(own.isTunnelled ? ["DRYDOCK_DATA_PATH=tunnel"] : [])]
    for (const warning of await startDaemon(server, settings, own.address)) cli.err(`${warning}\n`)
  }
  const entry = view ? `Join the cluster as a ${own.managerPort ? "manager" : "worker"}` : "Create a cluster"
  return [
    { title: "Copy Drydock's package", run: () => uploadPackage(server, facts, content) },
    {
      title: `Install ${facts.hasDocker ? "" : "Docker and "}network tools from the distribution`,
      run: () => installRequirements(server, facts),
    },
    { title: "Install and start Drydock", run: () => installPackage(server, { restarts: false }).then(start) },
    {
      title: `${entry} at ${own.address}, with ${own.isTunnelled ? "the encrypted tunnel" : "unencrypted VXLAN"}`,
      run: () => enterCluster(own, view),
    },
  ]
}

async function save(cli: Cli, { server, ssh, cluster, view }: Situation): Promise<void> {
  const { name } = server
  const { nodeId, nodes } = await retry(cli, async () => {
    const nodeId = (await api.getInfo(server.engine, withTimeout())).Swarm?.NodeID ?? ""
    const nodes = await api.listNodes(view?.engine ?? server.engine, withTimeout())
    const node = nodeOf({ nodeId }, nodes)
    if (node && isWell(node)) return { nodeId, nodes }
    throw new CliError(`${name} has not become ready: see 'journalctl -u drydock' there`)
  })

  // Another command may have saved a server meanwhile.
  const { context, servers } = readCluster(cli.env, cluster.context)
  if (servers.length > 0 && !servers.some((other) => nodeOf(other, nodes)))
    throw new CliError(`the context ${context} has got another cluster meanwhile. Create the first machine by itself`)
  const byName = new Map<string, SavedServer>(servers.map((other) => [other.name, other]))
  byName.set(name, { name, ssh, nodeId, role: "worker" })
  saveCluster(cli.env, withRoles({ context, servers: [...byName.values()] }, nodes))
}

async function report(cli: Cli, { server, cluster, view }: Situation): Promise<void> {
  const { context, servers } = readCluster(cli.env, cluster.context)
  const isSelected = !cli.env.DOCKER_CONTEXT && servers.map(apiAddress).includes(cli.host)
  const next = isSelected ? "drydock deploy now uses this cluster" : `Use it with: drydock --context ${context} deploy`
  cli.out(`${server.name} is ready. ${next}\n`)

  const nodes = await api.listNodes(view?.engine ?? server.engine, withTimeout())
  const command = `drydock --context ${context} node`
  for (const { ID } of nodes.filter((node) => !hasJoined(node)))
    cli.err(`Another join has not finished. If it was interrupted: ${command} demote ${ID}; ${command} rm ${ID}\n`)
  if (nodes.filter(hasJoined).filter(isManager).length === 2)
    cli.out("Add a third manager: two cannot work without each other.\n")
}
