import * as api from "../../../client/api/index.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError, isTemporary } from "../../../client/errors.ts"
import { limitAfter, poll } from "../../../client/poll.ts"
import { stackFilter } from "../../../client/release/namespace.ts"
import type { Service } from "../../../client/types.ts"
import type { Project } from "../../../compose/spec/types.ts"
import { minutes } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import { descope, scope } from "../../../core/model/stack.ts"
import type { Command } from "../../command.ts"
import { restartService } from "../../compose/deployed/lifecycle.ts"
import { command as drainCommand } from "../../node/drain/command.ts"
import { command as rollbackCommand } from "../../stack/rollback.ts"
import type { RealCluster } from "./cluster.ts"
import { nodeNames, releasedServices } from "./project.ts"
import type { Watched } from "./recovery.ts"
import { isCheckService } from "./refusals.ts"

/** A deployed project with its running checks. */
export interface Stage extends RealCluster, Watched {
  /** The services in a service's `depends_on`. */
  dependenciesOf(key: string): ReadonlyArray<string>
  /** Runs a command of drydock on the cluster. Throws CliError with its output if it fails. */
  command(command: Command, ...args: ReadonlyArray<string>): Promise<void>
  /**
   * Deploys the project with a new version of the `released` services. Throws CliError with the output if that fails.
   */
  deploy(released: ReadonlyArray<string>): Promise<void>
}

export interface RealScenario {
  readonly title: string
  /** The node that the scenario takes away, if it is a single one. */
  readonly node?: string
  /** The service that the scenario restarts, if it is a single one. */
  readonly service?: string
  /** Set if the scenario's steps wait until the replaced tasks run again, so that a stuck service would block them. */
  readonly waitsForTasks?: true
  /** Whether the scenario applies. `running` are the services that run on its node, or else in the cluster. */
  readonly applies?: (running: ReadonlyArray<string>) => boolean
  /** The scenario's steps. The project has to recover after each. A step may return a note for the report. */
  readonly steps: ReadonlyArray<(stage: Stage) => Promise<unknown>>
}

export const startTitle = "the project starts"

export function scenariosOf(project: Project): ReadonlyArray<RealScenario> {
  const restarts = [...project.services]
    .filter(([, service]) => !isCheckService(service))
    .map(
      ([key]): RealScenario => ({
        title: `${key} is restarted`,
        service: key,
        waitsForTasks: true,
        applies: (running) => running.includes(key),
        steps: [(stage) => restart(stage, key)],
      }),
    )
  const drains = nodeNames.map(
    (node): RealScenario => ({
      title: `${node} is drained`,
      node,
      waitsForTasks: true,
      applies: (running) => running.length > 0,
      steps: [(stage) => drain(stage, node)],
    }),
  )
  const kills = nodeNames.map(
    (node): RealScenario => ({
      title: `${node} is killed and restarted`,
      node,
      steps: [(stage) => kill(stage, node)],
    }),
  )
  const release: RealScenario = {
    title: "a release is deployed and rolled back",
    waitsForTasks: true,
    steps: [({ deploy }) => deploy(releasedServices(project)), rollBack],
  }
  return [...restarts, ...drains, ...kills, { title: "all nodes are killed and restarted", steps: [killAll] }, release]
}

/**
 * Moves the scenario that kills all nodes to the front. A program that is stopped cleanly saves what it has in memory,
 * and after that a kill would lose nothing.
 */
export function withKillFirst(scenarios: ReadonlyArray<RealScenario>): ReadonlyArray<RealScenario> {
  const kills = scenarios.filter(({ steps }) => steps.includes(killAll))
  return [...new Set([...kills, ...scenarios])]
}

/**
 * Calls `ask` until it returns something other than false, through elections and restarts. Throws after five minutes.
 */
export async function until<A>({ cli }: Pick<Stage, "cli">, what: string, ask: () => Promise<A | false>): Promise<A> {
  const look = async () => {
    const answer = await ask().catch((error: unknown) => {
      if (isTemporary(error)) return false as const
      throw error
    })
    return answer === false ? undefined : { answer }
  }
  const found = await poll(cli, look, { every_ms: 500, limit: limitAfter(cli, minutes(5)) })
  if (found) return found.answer
  throw new CliError(`timed out waiting for ${what}`)
}

export const servicesOf = (stage: Pick<Stage, "cli" | "stack">): Promise<ReadonlyArray<Service>> =>
  until(stage, "a leader", () => api.listServices(stage.cli.engine, { filters: [stackFilter(stage.stack)] }))

/** The services that should be running, on one node or on any. Jobs and checks are left out. */
export async function runningOn(stage: Stage, node?: string): Promise<ReadonlyArray<string>> {
  const filters = [
    ["desired-state", "running"],
    ["desired-state", "ready"],
    ...(node ? [["node", node] as const] : []),
  ] as const
  const tasks = await until(stage, "a leader", () => api.listTasks(stage.cli.engine, { filters }))
  return (await servicesOf(stage))
    .filter(({ Spec, JobStatus }) => !isCheck(Spec) && !JobStatus)
    .filter(({ ID }) => tasks.some(({ ServiceID, Status }) => ServiceID === ID && Status.State !== "complete"))
    .map(({ Spec }) => descope(stage.stack, Spec.Name))
    .sort()
}

function rollBack({ command, stack, progress }: Stage): Promise<void> {
  progress.waitFor("the rollback")
  return command(rollbackCommand, stack)
}

export async function restart(stage: Stage, key: string, timeout_s?: number): Promise<void> {
  const { cli, stack, progress } = stage
  progress.waitFor("the restart", key)
  await until(stage, "a leader", async () =>
    restartService(cli, await api.inspectService(cli.engine, scope(stack, key)), timeout_s),
  )
}

/**
 * Drains a node, and makes it active again. A service may be meant to wait for its node, so a drain that cannot finish
 * is only noted.
 */
async function drain(stage: Stage, node: string): Promise<string | undefined> {
  stage.progress.waitFor("the drain")
  try {
    await stage.command(drainCommand, "--force", "--timeout", "5m", node)
    return undefined
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return `Not all of its tasks could run elsewhere, so ${node} was made active again`
  } finally {
    const { engine } = stage.cli
    await until(stage, "a leader", async () => {
      const { ID, Version, Spec } = await api.inspectNode(engine, node)
      const body = { ...Spec, Availability: "active" }
      await engine.post(at("nodes", ID, "/update"), { query: { version: Version.Index }, body })
    })
  }
}

/** Returns the IDs of the running tasks, on one node or on all. */
async function runningTasks(stage: Stage, node?: string): Promise<ReadonlyArray<string>> {
  const filters = [
    stackFilter(stage.stack),
    ["desired-state", "running"],
    ...(node ? [["node", node] as const] : []),
  ] as const
  const tasks = await until(stage, "a leader", () => api.listTasks(stage.cli.engine, { filters }))
  return tasks.flatMap(({ ID, Status }) => (Status.State === "running" ? ID : []))
}

/** Kills a node and restarts it. It stays down until the managers have noticed, so that its tasks are replaced. */
async function kill(stage: Stage, node: string): Promise<void> {
  const isDown = async () => (await api.inspectNode(stage.cli.engine, node)).Status.State === "down"
  stage.progress.waitFor("the managers to notice")
  for (const id of await runningTasks(stage, node)) stage.killed.add(id)
  await stage.machines.crash(node)
  await until(stage, `${node} to be marked as down`, isDown)
  await stage.machines.start(node)
}

async function killAll(stage: Stage): Promise<void> {
  const { machines } = stage
  stage.progress.waitFor("the nodes to start")
  const killed = await runningTasks(stage)
  for (const id of killed) stage.killed.add(id)
  await Promise.all(nodeNames.map((node) => machines.crash(node)))
  await Promise.all(nodeNames.map((node) => machines.start(node)))
  // Until the nodes report, the managers believe that everything runs.
  await until(stage, "the nodes to start", async () => !(await runningTasks(stage)).some((id) => killed.includes(id)))
}
