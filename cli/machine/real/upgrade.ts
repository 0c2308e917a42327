import * as api from "../../../client/api/index.ts"
import { CliError, ifAnswered } from "../../../client/errors.ts"
import {
  checkQuorumWithout,
  checkReleases,
  isManager,
  isWell,
  labelOf,
  nameOf,
  nodeOf,
  upgradeRank,
  viewCluster,
  withTimeout,
} from "../../../client/servers/cluster.ts"
import { type Facts, readFacts } from "../../../client/servers/facts.ts"
import { apiAddress, type SavedServer } from "../../../client/servers/metadata.ts"
import { type SavedCluster, savedCluster } from "../../../client/servers/saved.ts"
import type { Server } from "../../../client/servers/server.ts"
import { discardPackage, installPackage, saveData, uploadPackage } from "../../../client/servers/steps.ts"
import type { Node } from "../../../client/types.ts"
import { releaseLabel } from "../../../core/model/features.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Cli } from "../../cli.ts"
import { readHidden } from "../../swarm/unlock.ts"
import { carryOut, logIn, retry, type Step } from "./interaction.ts"
import { serverNamed } from "./list.ts"
import { readPackage } from "./package.ts"
import { awaitUpdates } from "./updates.ts"

export interface UpgradeOptions {
  readonly package: string
  readonly yes: boolean
}

interface Target extends SavedServer {
  readonly server: Server
  readonly facts: Facts
  /** The package's version. */
  readonly version: string
}

interface Upgrade {
  readonly cli: Cli
  readonly cluster: SavedCluster
  /** The swarm's unlock key. Empty without autolock. */
  readonly unlockKey: string
}

/** Upgrades the named servers, or all if `names` is empty. No host restarts before all of them have the package. */
export async function upgradeServers(cli: Cli, names: ReadonlyArray<string>, options: UpgradeOptions): Promise<void> {
  const cluster = savedCluster(cli.env, cli.hostOption)
  if (cluster.servers.length === 0)
    throw new CliError("there are no real machines. Add each with: drydock machine create --ssh USER@HOST NAME")
  if (!cluster.servers.map(apiAddress).includes(cli.host))
    throw new CliError(
      `${cli.host} is not a saved server. try: drydock --context ${shellWord(cluster.context)} machine upgrade`,
    )
  const chosen = names.length > 0 ? [...new Set(names)].map((name) => serverNamed(cluster, name)) : cluster.servers

  const targets: Array<Target> = []
  for (const saved of chosen) {
    const server = await logIn(cli, saved)
    const facts = await readFacts(server)
    const content = readPackage(cli, options.package, facts.architecture)
    cli.out(`Copying the package to ${saved.name}\n`)
    targets.push({ ...saved, server, facts, version: await uploadPackage(server, facts, content) })
  }

  const upgrade = { cli, cluster, unlockKey: await askUnlockKey(cli, cluster, targets) }
  const { nodes } = await viewCluster(cluster)
  await refuseOlderNodes(targets, nodes)
  for (const { server } of targets.filter((target) => isUpgraded(target, nodes))) await discardPackage(server)
  const steps = planUpgrade(upgrade, targets, nodes)
  if (steps.length > 0) {
    if (nodes.filter(isManager).length < 3)
      cli.out("With fewer than three managers, writes pause while one restarts.\n")
    cli.out("Containers keep running. The plan:\n")
    await carryOut(cli, steps, options.yes)
  }

  for (const target of targets) cli.out(`${target.name} runs Drydock ${releaseOf(target)}\n`)
  for (const node of nodes.filter(({ ID }) => !cluster.servers.some(({ nodeId }) => nodeId === ID)))
    cli.err(
      `${nameOf(node)} was left out. Add it with: drydock machine create --ssh USER@HOST ${shellWord(nameOf(node))}\n`,
    )
}

/**
 * The release of a package's version. Debian writes 1.0.0-rc.1 as 1.0.0~rc.1, and a rebuilt package may have a suffix.
 */
const releaseOf = ({ version }: Target): string => version.replace(/[+-].*/, "").replace("~", "-")

/** Throws CliError if a node is too old for the package, and then removes the package from the hosts again. */
async function refuseOlderNodes(targets: ReadonlyArray<Target>, nodes: ReadonlyArray<Node>): Promise<void> {
  const upgraded = targets.flatMap((target) => nodeOf(target, nodes) ?? [])
  try {
    for (const target of targets) checkReleases(releaseOf(target), upgraded, nodes)
  } catch (error) {
    for (const { server } of targets) await discardPackage(server)
    throw error
  }
}

const isUpgraded = (target: Target, nodes: ReadonlyArray<Node>): boolean =>
  target.facts.isRunning &&
  target.facts.version === target.version &&
  labelOf(nodeOf(target, nodes), releaseLabel) === releaseOf(target)

function memberOf(target: Target, nodes: ReadonlyArray<Node>): Node {
  const node = nodeOf(target, nodes)
  if (node) return node
  throw new CliError(
    `${target.name} is no longer in the cluster. Forget it with: drydock machine rm ${shellWord(target.name)}`,
  )
}

function planUpgrade(
  upgrade: Upgrade,
  targets: ReadonlyArray<Target>,
  nodes: ReadonlyArray<Node>,
): ReadonlyArray<Step> {
  const pending = targets
    .filter((target) => !isUpgraded(target, nodes))
    .map((target) => ({ target, node: memberOf(target, nodes) }))
    .sort((a, b) => upgradeRank(a.node) - upgradeRank(b.node))
  // Once the upgrade has begun on any host, existing copies of the data are kept: a new one would not be from before
  // it.
  const releases = nodes.filter(isManager).map((node) => labelOf(node, releaseLabel))
  const hasBegun =
    new Set(releases).size > 1 ||
    targets.some(({ facts, version }) => [version, ""].includes(facts.version) || !facts.isRunning)

  const saves = pending
    .filter(({ target, node }) => isManager(node) && !(hasBegun && target.facts.copies.includes(target.version)))
    .map(({ target }) => ({
      title: `Save the data of ${target.name} in ${target.facts.dataDir}.before-${target.version}`,
      run: () => restart(upgrade, target, () => saveData(target.server, target.version)),
    }))
  const outdated = pending.map(({ target }) => target)
  const title = `Install ${targets[0]?.version} on ${outdated
    .map(({ name }) => name)
    .sort()
    .join(", ")}: one at a time, the leader last`
  return outdated.length === 0 ? [] : [...saves, { title, run: () => installInTurn(upgrade, outdated) }]
}

/**
 * Upgrades the servers one at a time. It picks the next server only after each upgrade, because a restart can change
 * the leader.
 */
async function installInTurn(upgrade: Upgrade, targets: ReadonlyArray<Target>): Promise<void> {
  const { nodes } = await retry(upgrade.cli, () => viewCluster(upgrade.cluster))
  const rank = (target: Target): number => upgradeRank(memberOf(target, nodes))
  const [next, ...rest] = targets.toSorted((a, b) => rank(a) - rank(b))
  if (next === undefined) return

  // Wait for package installers first. That may take long, so `restart` checks the quorum only afterwards.
  await awaitUpdates(upgrade.cli, next.server, { withCloudInit: false })
  upgrade.cli.out(`Upgrading ${next.name}\n`)
  await restart(upgrade, next, () => installPackage(next.server, { restarts: true }), releaseOf(next))
  await installInTurn(upgrade, rest)
}

/** Runs something that restarts a daemon, if the quorum allows it, and waits until the node is back. */
async function restart(upgrade: Upgrade, target: Target, act: () => Promise<void>, release?: string): Promise<void> {
  const { cli, cluster, unlockKey } = upgrade
  const { server, name } = target
  const { engine, nodes } = await retry(cli, () => viewCluster(cluster))
  const before = memberOf(target, nodes)
  checkQuorumWithout(before, nodes)

  // A step that fails may have restarted the daemon too.
  await act().finally(() => ifAnswered(unlock(server, unlockKey)))

  await retry(cli, async () => {
    await unlock(server, unlockKey)
    // Ask a restarted manager itself, because the others may not have noticed the restart. It lists nodes only once it
    // is in touch with the leader.
    const node = memberOf(target, await api.listNodes(isManager(before) ? server.engine : engine, withTimeout()))
    if (!isWell(node) || (release && labelOf(node, releaseLabel) !== release))
      throw new CliError(`${name} has not become ready: see 'journalctl -u drydock' there`)
  })
}

const isLocked = async ({ engine }: Server): Promise<boolean> =>
  (await api.getInfo(engine, withTimeout())).Swarm?.LocalNodeState === "locked"

async function unlock(server: Server, UnlockKey: string): Promise<void> {
  if (await isLocked(server)) await server.engine.post("/swarm/unlock", { body: { UnlockKey }, ...withTimeout() })
}

/**
 * Asks for the unlock key. The managers know it, but the user needs it after an interruption, and for the saved data.
 * This also unlocks the managers that an interrupted run has left locked.
 */
async function askUnlockKey(cli: Cli, cluster: SavedCluster, targets: ReadonlyArray<Target>): Promise<string> {
  const ask = (): Promise<string> => readHidden(cli, "Enter unlock key: ")
  let key: string | undefined
  for (const target of targets) {
    if (!target.facts.isRunning || !(await isLocked(target.server))) continue
    key ??= await ask()
    await unlock(target.server, key)
  }

  const { engine } = await (key ? retry(cli, () => viewCluster(cluster)) : viewCluster(cluster))
  const { UnlockKey = "" } = await api.getUnlockKey(engine, withTimeout())
  if (UnlockKey === "" || UnlockKey === (key ?? (await ask()))) return UnlockKey
  throw new CliError("the cluster has autolock, and that is not its unlock key. A script passes it on standard input")
}
