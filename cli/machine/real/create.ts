import * as api from "../../../client/api/index.ts"
import { CliError } from "../../../client/errors.ts"
import {
  type ClusterView,
  hasJoined,
  isManager,
  isWell,
  nameOf,
  nodeOf,
  withRoles,
  withTimeout,
} from "../../../client/servers/cluster.ts"
import { type Facts, readFacts } from "../../../client/servers/facts.ts"
import { apiAddress, type Role, type SavedServer } from "../../../client/servers/metadata.ts"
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
import { surveyServers } from "../../../client/servers/survey.ts"
import type { Cli } from "../../cli.ts"
import { passphraseIn } from "../../swarm/backup/passphrase.ts"
import { type CheckedBackup, checkBackup } from "../../swarm/backup/send.ts"
import { carryOut, drydockAt, logIn, retry, type Step } from "./interaction.ts"
import { checkNameIsFree, chooseRole, describeLostManagers } from "./lost-nodes.ts"
import { checkPorts, enterCluster, type MembershipOptions, planPeer } from "./membership.ts"
import { readPackage } from "./package.ts"
import {
  checkClusterIsLost,
  checkNoSecondCluster,
  describeOccupied,
  describeRestored,
  restoreCluster,
  viewOrAdvise,
} from "./recovery.ts"
import { awaitUpdates, withApt } from "./updates.ts"

export interface CreateOptions extends MembershipOptions {
  readonly ssh: string
  readonly package: string
  readonly yes: boolean
  readonly role: Role | undefined
  /** The path of the backup to restore, or empty for none. */
  readonly restore: string
  readonly "passphrase-file": string
}

interface Situation {
  readonly server: Server
  readonly ssh: string
  readonly facts: Facts
  readonly cluster: SavedCluster
  /** The cluster to join. Undefined for the context's first server, and for a restore. */
  readonly view: ClusterView | undefined
  readonly backup: CheckedBackup | undefined
}

/** Sets up a real server. The steps follow from what the host has, so an interrupted run needs no record. */
export async function createServer(cli: Cli, name: string, options: CreateOptions): Promise<void> {
  const ssh = `ssh://${options.ssh.replace(/^ssh:\/\//, "")}`
  if (!/^ssh:\/\/[^/,]+$/.test(ssh)) throw new CliError("--ssh takes [USER@]HOST[:PORT]")
  if (!/^[a-z\d][\w.-]{0,62}$/i.test(name)) throw new CliError(`invalid machine name: ${JSON.stringify(name)}`)
  const cluster = savedCluster(cli.env, cli.hostOption)
  checkOwnContext(cli.env, cluster)
  const backup = await readBackup(cli, options)

  const server = await logIn(cli, { name, ssh })
  const facts = await readSettledFacts(cli, server)
  if (facts.isInDockerSwarm)
    throw new CliError(
      `${name} is in a swarm of Docker's own. Move its services with 'drydock migrate', or run 'docker swarm leave' there`,
    )
  if (backup && facts.isNode) throw new CliError(describeOccupied(name, cluster, await surveyServers(cluster.servers)))
  if (backup) await checkClusterIsLost(cli, cluster, options.yes)

  const view = cluster.servers.length > 0 && !backup ? await viewOrAdvise(cluster) : undefined
  const situation = { server, ssh, facts, cluster, view, backup }
  if (facts.isNode) await checkMember(situation, options)

  const steps = facts.isNode ? [] : await setUpSteps(cli, situation, options)
  if (!facts.mayUseSocket)
    steps.push({
      title: `Add ${server.user} to the group docker, which has root's power`,
      run: () => grantSocket(server),
    })
  const replaced = backup && cluster.servers.map((saved) => saved.name).join(", ")
  steps.push({
    title: `Save ${name} in the context ${cluster.context}${replaced ? `, in place of ${replaced}` : ""}`,
    run: () => save(cli, situation),
  })

  cli.out(`${name} runs ${facts.system}${facts.isNode ? ", and is a node already" : ""}. The plan:\n`)
  await carryOut(cli, steps, options.yes)
  await report(cli, situation)
}

async function readBackup(cli: Cli, options: CreateOptions): Promise<CheckedBackup | undefined> {
  const { restore, role, "passphrase-file": passphraseFile } = options
  if (!restore) return undefined
  if (role === "worker") throw new CliError("the server that restores a backup must be a manager")
  return checkBackup(cli, restore, await passphraseIn(cli, passphraseFile, passphraseFile !== ""))
}

/**
 * Reads a host's facts after its first boot has finished, in which cloud-init may install Docker. A host that is a node
 * needs no packages, so nothing is waited for.
 */
async function readSettledFacts(cli: Cli, server: Server): Promise<Facts> {
  const facts = await readFacts(server)
  if (facts.isNode) return facts
  await awaitUpdates(cli, server)
  return readFacts(server)
}

/**
 * Checks a host that is already a node, and so only has to be saved. It must belong to the context's cluster. If the
 * context has no servers yet, it must be a manager.
 */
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
  const { server, facts, cluster, view, backup } = situation
  const { name } = server
  const nodes = view?.nodes ?? []
  checkNameIsFree(name, cluster, nodes)
  const role = await chooseRole(cli, name, nodes, options)
  const own = await planPeer(server, role, nodes, options)
  if (view) await checkPorts(cli, own, cluster, view)
  const content = readPackage(cli, options.package, facts.architecture)

  const start = async (): Promise<void> => {
    await withApt(cli, server, () => installPackage(server, { restarts: false }))
    const settings = [`DRYDOCK_NODE_NAME=${name}`, ...(own.isTunnelled ? ["DRYDOCK_DATA_PATH=tunnel"] : [])]
    for (const warning of await startDaemon(server, settings, own.address)) cli.err(`${warning}\n`)
  }
  const founding = backup ? `Restore the cluster from ${options.restore}` : "Create a cluster"
  const entry = view ? `Join the cluster as a ${role}` : founding
  return [
    { title: "Copy Drydock's package", run: () => uploadPackage(server, facts, content) },
    {
      title: `Install ${describeRequirements(facts)} from the distribution`,
      run: () => withApt(cli, server, () => installRequirements(server, facts)),
    },
    { title: "Install and start Drydock", run: start },
    {
      title: `${entry} at ${own.address}, with ${own.isTunnelled ? "the encrypted tunnel" : "unencrypted VXLAN"}`,
      run: () => (backup ? restoreCluster(cli, own, cluster.context, backup) : enterCluster(own, view)),
    },
  ]
}

function describeRequirements({ hasDocker, hasDockerCommand }: Facts): string {
  if (!hasDocker) return "Docker and network tools"
  return hasDockerCommand ? "network tools" : "the docker command and network tools"
}

async function save(cli: Cli, { server, ssh, cluster, view, backup }: Situation): Promise<void> {
  const { name } = server
  const { nodeId, nodes } = await retry(cli, async () => {
    const nodeId = (await api.getInfo(server.engine, withTimeout())).Swarm?.NodeID ?? ""
    const nodes = await api.listNodes(view?.engine ?? server.engine, withTimeout())
    const node = nodeOf({ nodeId }, nodes)
    if (node && isWell(node)) return { nodeId, nodes }
    throw new CliError(`${name} has not become ready: see 'journalctl -u drydock' there`)
  })

  // Read the context again, because another command may have saved a server meanwhile.
  const { context, servers: latest } = readCluster(cli.env, cluster.context)
  if (backup) checkNoSecondCluster({ name, ssh }, cluster, latest)
  const servers = backup ? [] : latest
  if (servers.length > 0 && !servers.some((other) => nodeOf(other, nodes)))
    throw new CliError(`the context ${context} has got another cluster meanwhile. Create the first machine by itself`)
  const byName = new Map<string, SavedServer>(servers.map((other) => [other.name, other]))
  byName.set(name, { name, ssh, nodeId, role: "worker" })
  saveCluster(cli.env, withRoles({ context, servers: [...byName.values()] }, nodes))
}

async function report(cli: Cli, { server, cluster, view, backup }: Situation): Promise<void> {
  const saved = readCluster(cli.env, cluster.context)
  const { context, servers } = saved
  const isSelected = !cli.env.DOCKER_CONTEXT && servers.map(apiAddress).includes(cli.host)
  const next = isSelected ? "drydock deploy now uses this cluster" : `Use it with: ${drydockAt(context)} deploy`
  cli.out(`${server.name} is ready. ${next}\n`)

  const nodes = await api.listNodes(view?.engine ?? server.engine, withTimeout())
  const command = `${drydockAt(context)} node`
  for (const { ID } of nodes.filter((node) => !hasJoined(node)))
    cli.err(`Another join has not finished. If it was interrupted: ${command} demote ${ID}; ${command} rm ${ID}\n`)
  if (nodes.filter(hasJoined).filter(isManager).length === 2)
    cli.out("Add a third manager: two cannot work without each other.\n")

  const entry = servers.find(({ name }) => name === server.name)
  const own = entry && nodeOf(entry, nodes)
  if (own) cli.out((backup ? describeRestored : describeLostManagers)(own, saved, nodes.filter(hasJoined)))
}
