import { isOnNode } from "../../core/model/task-state.ts"
import { shellWord } from "../../core/shell-word.ts"
import { CliError } from "../errors.ts"
import { requireConfirmation } from "./confirm.ts"
import type { SwarmContext } from "./context.ts"
import { handOver } from "./handovers.ts"
import { isInSwarm, localDaemon } from "./membership.ts"
import { secretReader } from "./objects.ts"
import { runningMoves, stoppedMoves } from "./plan.ts"
import { waitFor } from "./run-steps.ts"
import { isStopped, unpaused } from "./specs.ts"
import { awaitNoContainer } from "./stack-steps.ts"
import { resumeInOldSwarm } from "./start-services.ts"

/**
 * Returns to the old swarm if the new one was dissolved, and returns whether it did. This is for a new swarm that has
 * lost its managers, and the user must first make all daemons leave it.
 */
export async function returnIfDissolved(context: SwarmContext): Promise<boolean> {
  const { plan, docker, drydock, connect, user } = context
  if (await isInSwarm(drydock.engine)) return false

  // A daemon that is still a member could start a second writer at any time.
  for (const { name, daemon } of plan.hosts) {
    const advice = `run 'docker -H ${shellWord(localDaemon)} swarm leave --force' there first`
    if (daemon === undefined) await requireConfirmation(user, `${name} cannot be checked: ${advice}.`)
    else if (await isInSwarm(connect(daemon))) throw new CliError(`${name} is still in the new swarm: ${advice}`)
  }
  await awaitNoContainer(context, stoppedMoves(plan), "drydock")
  await handOver(context, [], "new")
  for (const { name } of stoppedMoves(plan)) await stopIfRestored(context, name)

  user.out("The daemons have left the new swarm. Starting the services in the old one.\n")
  for (const { name } of plan.hosts) await docker.updateNode(name, unpaused)
  await resumeInOldSwarm(context, stoppedMoves(plan))
  await docker.awaitRunning(runningMoves(plan))
  await docker.removeAfterReaping(secretReader)
  return true
}

/**
 * Stops a service again whose spec someone has restored meanwhile. It would otherwise start on any host, or not at all
 * if its swarm has given up.
 */
async function stopIfRestored(context: SwarmContext, name: string): Promise<void> {
  const { docker } = context
  const service = await docker.service(name)
  if (service === undefined || isStopped(service.Spec)) return
  if ((await docker.tasks(service)).some(({ Status }) => isOnNode(Status.State))) return

  await docker.retire([{ name }])
  // Until Docker has reaped a task that must not restart, it counts the slot as taken.
  await waitFor(context, async () =>
    (await docker.tasks(service)).some(({ Slot }) => Slot) ? `the tasks of ${name} have not been removed` : undefined,
  )
}
