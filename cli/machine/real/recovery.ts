// `machine create` when the saved servers no longer serve their cluster.

import { CliError } from "../../../client/errors.ts"
import { type ClusterView, viewCluster } from "../../../client/servers/cluster.ts"
import { apiAddress, type SavedServer } from "../../../client/servers/metadata.ts"
import type { Peer } from "../../../client/servers/ports.ts"
import { readCluster, type SavedCluster } from "../../../client/servers/saved.ts"
import { type Answer, isFromManager, isFromOwnManager, surveyServers } from "../../../client/servers/survey.ts"
import type { Node } from "../../../client/types.ts"
import { returnWait_ms } from "../../../core/model/node.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { shownText } from "../../../core/shown-text.ts"
import type { Cli } from "../../cli.ts"
import { type CheckedBackup, sendBackup } from "../../swarm/backup/send.ts"
import { drydockAt } from "./interaction.ts"
import { namesOf, removalCommands } from "./lost-nodes.ts"
import { listenAddr } from "./membership.ts"

const serverNames = (answers: ReadonlyArray<Answer>): ReadonlyArray<string> => answers.map(({ server }) => server.name)

/** Reads the cluster with `viewCluster`, and adds to its error what to do next. */
export async function viewOrAdvise(cluster: SavedCluster): Promise<ClusterView> {
  try {
    return await viewCluster(cluster)
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    throw new CliError(`${error.message}\n${adviseOn(cluster, await surveyServers(cluster.servers))}`)
  }
}

/** Advises the recovery that loses least: unlock a manager, continue from one that is left, or restore a backup. */
export function adviseOn({ context, servers }: SavedCluster, answers: ReadonlyArray<Answer>): string {
  const on = ({ server }: Answer): string => `  drydock -H ${shellWord(apiAddress(server))}`
  const locked = answers.filter(({ state }) => state === "locked")
  if (locked.length > 0)
    return ["Unlock the managers:", ...locked.map((answer) => `${on(answer)} swarm unlock`)].join("\n")

  const managers = answers.filter((answer) => answer.state === "manager").filter(isFromOwnManager)
  if (managers.some(({ hasQuorum }) => hasQuorum)) return "The cluster is back now. Run this command again."

  // Several managers without a quorum may only be cut off from each other, and one may have writes that the others
  // lack.
  if (managers.length > 1)
    return [
      `The managers ${serverNames(managers).join(", ")} answer, but have no quorum. Check that they reach each other.`,
      `If too many others are gone for good, see "Quorum is lost" in the manual's guides/backup.md.`,
    ].join("\n")

  const [survivor] = managers
  if (survivor)
    return [
      `${survivor.server.name} has the cluster's state, but no quorum. If the other managers are gone for good, make it the only one.`,
      `That discards what they wrote without it: see "Quorum is lost" in the manual's guides/backup.md.`,
      `${on(survivor)} swarm init --force-new-cluster --advertise-addr ${shellWord(survivor.address)}`,
    ].join("\n")

  // A manager of another swarm prevents a restore, because it may have the cluster from an earlier restore.
  const strangers = serverNames(answers.filter(isFromManager))
  if (strangers.length > 0)
    return [
      `Another swarm runs on ${strangers.join(", ")}. To use that, forget all saved servers, and run 'machine create' for its manager.`,
      "If it has nothing to do with this cluster, run this, and then this command again:",
      `  ${drydockAt(context)} machine rm ${strangers.join(" ")}`,
    ].join("\n")

  return [
    "If all managers are gone for good, run this command again with --restore BACKUP, a folder of 'drydock backup'.",
    "To start an empty cluster instead, first forget the servers:",
    `  ${drydockAt(context)} machine rm ${servers.map(({ name }) => name).join(" ")}`,
  ].join("\n")
}

/**
 * Why a host that is a node cannot restore. If a saved manager answers, the text does not advise leaving the swarm,
 * which may be the one just restored.
 */
export function describeOccupied(name: string, { context }: SavedCluster, answers: ReadonlyArray<Answer>): string {
  const refusal = `${name} is in a swarm already, and --restore needs a fresh server`
  const managers = serverNames(answers.filter(isFromOwnManager))
  if (managers.length > 0)
    return `${refusal}. The context ${context} needs no restore, because a manager answers: ${managers.join(", ")}`
  return [
    `${refusal}. If that swarm is only from an interrupted restore, run 'drydock swarm leave --force' there, and then this command again.`,
    "That stops its tasks, and deletes its state.",
  ].join("\n")
}

/** Throws CliError if a saved server answers as a manager, even without a quorum. */
async function checkNoManager({ servers }: SavedCluster): Promise<ReadonlyArray<Answer>> {
  const answers = await surveyServers(servers)
  const managers = serverNames(answers.filter(isFromManager))
  if (managers.length === 0) return answers
  throw new CliError(
    `nothing was restored, because a manager still answers: ${managers.join(", ")}. A second cluster would run every service twice.\n` +
      "To add the server to that cluster, or to see how to repair it, run this command without --restore",
  )
}

/**
 * Checks before a restore that the old cluster is gone. Throws CliError if a manager answers. It warns of servers that
 * may still run: in a terminal, the user then confirms the plan, and a script needs `yes`.
 */
export async function checkClusterIsLost(cli: Cli, cluster: SavedCluster, yes: boolean): Promise<void> {
  const doubts = (await checkNoManager(cluster)).flatMap((answer) => {
    const { name } = answer.server
    if (answer.state === "silent") return [`${name} does not answer: ${answer.reason}`]
    return answer.state === "worker" ? [`${name} is still a worker, and may run tasks.`] : []
  })
  if (doubts.length === 0) return

  const risk = "If these servers still run, or come back, services run twice, each with its own data."
  cli.err(shownText(`${doubts.join("\n")}\n${risk} Shut them down or delete them first.\n`))
  if (!yes && !cli.console?.isTerminal)
    throw new CliError("nothing was restored. If they are gone for good, pass --yes")
}

export async function restoreCluster(cli: Cli, own: Peer, context: string, backup: CheckedBackup): Promise<void> {
  // Check again, because the installation has taken long enough for a manager to reboot.
  await checkNoManager(readCluster(cli.env, context))

  const { CreatedAt, AutoLock } = await sendBackup(own.server.engine, backup, {
    listenAddr,
    advertiseAddr: own.address,
  })
  cli.out(shownText(`Restored the cluster as of ${CreatedAt.replace(/\.\d+Z$/, "Z")}\n`))
  if (AutoLock) cli.out(`It has autolock. Keep the key that this prints: ${drydockAt(context)} swarm unlock-key\n`)
}

/** Throws CliError if another command has saved a server since `before` was read, as a second restore does. */
export function checkNoSecondCluster(
  own: Pick<SavedServer, "name" | "ssh">,
  before: SavedCluster,
  latest: ReadonlyArray<SavedServer>,
): void {
  // The ID is not enough: a server that restores under a lost node's name gets that node's ID.
  const other = latest.find(
    ({ nodeId, ssh }) => !before.servers.some((old) => old.nodeId === nodeId && old.ssh === ssh),
  )
  if (other === undefined) return
  throw new CliError(
    `another command has saved ${other.ssh} in the context ${before.context} meanwhile, so ${own.name} now runs a second cluster. Stop it:\n` +
      `  drydock -H ${shellWord(apiAddress(own))} swarm leave --force`,
  )
}

/** What is left to do after `own` has become the only manager. */
export function describeRestored(own: Node, cluster: SavedCluster, nodes: ReadonlyArray<Node>): string {
  const others = nodes.filter(({ ID }) => ID !== own.ID)
  const removal = [
    `The backup also lists ${namesOf(others)}. Their tasks are replaced after ${returnWait_ms / 60_000} minutes, or once you remove the nodes that are gone for good:`,
    removalCommands(cluster, others, nodes),
  ]
  const rest = `Add the other servers, and then bring back the data with '${drydockAt(cluster.context)} restore FOLDER'.`
  return `${[...(others.length > 0 ? removal : []), rest].join("\n")}\n`
}
