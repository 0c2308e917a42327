// What `machine create` says about nodes that may be lost. Only the user knows whether they are, so it removes none.
import { CliError } from "../../../client/errors.ts"
import { isManager, isVoting, isWell, nameOf } from "../../../client/servers/cluster.ts"
import type { Role } from "../../../client/servers/metadata.ts"
import type { SavedCluster } from "../../../client/servers/saved.ts"
import type { Node } from "../../../client/types.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { shownLine } from "../../../core/shown-text.ts"
import type { Cli } from "../../cli.ts"
import { accepts, drydockAt } from "./interaction.ts"

const usualManagers = 3

const unreachableManagers = (nodes: ReadonlyArray<Node>): ReadonlyArray<Node> =>
  nodes.filter((node) => isManager(node) && !isVoting(node) && node.ManagerStatus !== undefined)

export const namesOf = (nodes: ReadonlyArray<Node>): string => shownLine(nodes.map(nameOf).sort().join(", "))

/** The role of a new server. A manager may only be rebooting, so replacing one needs the user's confirmation. */
export async function chooseRole(
  cli: Cli,
  name: string,
  nodes: ReadonlyArray<Node>,
  { role, yes }: { readonly role: Role | undefined; readonly yes: boolean },
): Promise<Role> {
  const lost = unreachableManagers(nodes)
  for (const node of lost) cli.err(`The manager ${namesOf([node])} is unreachable.\n`)

  if (role) return role
  if (nodes.filter(isManager).length < usualManagers) return "manager"
  if (lost.length === 0) return "worker"

  if (!yes && cli.console?.isTerminal)
    return (await accepts(cli, cli.console, `Make ${name} a manager, as a replacement?`)) ? "manager" : "worker"
  cli.err(`${name} joins as a worker. To replace a manager, pass --role manager\n`)
  return "worker"
}

/** The commands that remove nodes from the cluster and from its context, as indented lines. */
export function removalCommands(
  { context, servers }: SavedCluster,
  lost: ReadonlyArray<Node>,
  nodes: ReadonlyArray<Node>,
): string {
  const reference = (node: Node): string =>
    nodes.some((other) => other.ID !== node.ID && nameOf(other) === nameOf(node)) ? node.ID : nameOf(node)
  // A lost node may still be listed as ready, and then needs --force: managers wait a while before they mark it as
  // down.
  const force = lost.some(({ Status }) => Status.State === "ready") ? " --force" : ""
  const saved = servers.filter(({ nodeId }) => lost.some(({ ID }) => ID === nodeId)).map(({ name }) => name)

  const line = (command: string, names: ReadonlyArray<string>): ReadonlyArray<string> =>
    names.length === 0
      ? []
      : [shownLine(`  ${drydockAt(context)} ${command} ${names.toSorted().map(shellWord).join(" ")}`)]
  return [
    // `machine rm` comes first, so that the other commands do not wait for a lost server.
    ...line("machine rm", saved),
    ...line("node demote", lost.filter(isManager).map(reference)),
    ...line(`node rm${force}`, lost.map(reference)),
  ].join("\n")
}

/** Throws CliError if a node has the new server's name. */
export function checkNameIsFree(name: string, cluster: SavedCluster, nodes: ReadonlyArray<Node>): void {
  const namesakes = nodes.filter((node) => nameOf(node) === name)
  if (namesakes.length === 0) return

  const taken = `the cluster has another node named ${name}`
  if (namesakes.some(isWell)) throw new CliError(`${taken}, which is ready. Choose another name`)
  throw new CliError(
    `${taken}. If that is gone for good, remove it, and run this command again:\n${removalCommands(cluster, namesakes, nodes)}`,
  )
}

/** What is left to do about unreachable managers after `own` has joined; empty if there are none. */
export function describeLostManagers(own: Node, cluster: SavedCluster, nodes: ReadonlyArray<Node>): string {
  const lost = unreachableManagers(nodes)
  if (lost.length === 0) return ""

  const lines = [
    `An unreachable manager still counts towards the quorum. If you have lost ${namesOf(lost)} for good, run:`,
    removalCommands(cluster, lost, nodes),
  ]
  if (!isManager(own) && nodes.filter(isVoting).length % 2 === 0)
    lines.push(`  ${drydockAt(cluster.context)} node promote ${nameOf(own)}`)
  return `${lines.join("\n")}\n`
}
