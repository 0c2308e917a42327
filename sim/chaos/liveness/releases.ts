// What has to become of the operator's releases once all faults have ended.
import type { Service } from "../../../core/model/service.ts"
import type { ReleaseRecord } from "../../../core/model/stack.ts"
import { runsOnce } from "../../../scheduler/dependencies/run-once.ts"
import { isBroken, versionIn, versionOf } from "../../actions/stacks.ts"
import type { World } from "../../world/world.ts"
import { isWanted } from "../cluster/checkers/tasks.ts"
import type { OperatorRequest } from "../cluster/operator-requests.ts"
import { hasLongDelays, type Scene } from "./scene.ts"

/** The containers of a service's tasks on the hosts that are up, also those that have exited. */
const containersOf = (world: World, { alive }: Scene, name: string) =>
  [...alive]
    .flatMap((nodeId) => world.host(nodeId)?.engine.containers() ?? [])
    .filter(({ Request }) => Request.labels["com.docker.swarm.service.name"] === name)

/** Reports a container that runs another version of a service whose update is over. */
export function mixedVersions(world: World, scene: Scene, { Spec }: Service): string | undefined {
  const other = containersOf(world, scene, Spec.Name).find(({ State, Request }) => {
    const node = scene.store.get("nodes", Request.labels["com.docker.swarm.node.id"] ?? "")
    // A global service is not updated on a paused node.
    const isUpdated = Spec.Mode?.Replicated || (Spec.Mode?.Global && node?.Spec.Availability === "active")
    return isUpdated && State.Status === "running" && versionIn(Request.spec.ContainerSpec?.Env) !== versionOf(Spec)
  })
  return other && `has finished its update, but the container ${other.Name} runs another version`
}

/**
 * Reports a release that runs but has no outcome, or that is broken and has not been undone although the operator asked
 * for that.
 */
export function unfinishedRelease(
  world: World,
  scene: Scene,
  requests: ReadonlyArray<OperatorRequest>,
): string | undefined {
  const { store } = scene
  for (const record of store.all("releases")) {
    const { Stack, Release } = record
    const records = store.find("releases", "stack", Stack)
    const services = store.find("services", "stack", Stack)
    const isLast = records.every((other) => other.Release.Number <= Release.Number)
    if (!isLast || !records.some(({ Services }) => Services.some(versionOf)) || services.some(hasLongDelays)) continue

    const title = `release ${Release.Number} of ${Stack}`
    if (Release.Outcome?.State === "deploying" && services.every((service) => runsWell(scene, service)))
      return `${title} runs, but has no outcome`

    // Only a running job may hold up a pending rollback.
    if (
      Release.Outcome?.Undo?.State === "pending" &&
      services.every((service) => !runsOnce(store, service) && !service.JobStatus)
    )
      return `${title} has failed, and has not been undone`

    const previous = records.find((other) => other.Release.Number === Release.Number - 1)
    if (previous?.Release.Outcome?.State === "good" && mustBeUndone(world, scene, record, requests))
      return `${title} is broken, and has not been undone`
  }
  return undefined
}

function runsWell({ store, running, restless }: Scene, { ID, Spec, Hold }: Service): boolean {
  const wanted = store.find("tasks", "service", ID).filter(isWanted)
  // A service that is not always restarted may be a script, for whose end the release waits.
  const isServer = (Spec.TaskTemplate.RestartPolicy?.Condition ?? "any") === "any"
  return (
    isServer &&
    !Hold &&
    !isBroken(Spec) &&
    !restless.has(ID) &&
    wanted.length > 0 &&
    wanted.every((task) => running.has(task.ID))
  )
}

function mustBeUndone(
  world: World,
  scene: Scene,
  { Services, Release }: ReleaseRecord,
  requests: ReadonlyArray<OperatorRequest>,
): boolean {
  const broken = Services.find(isBroken)
  if (!broken?.Mode?.Replicated || (broken.UpdateConfig?.FailureAction ?? "rollback") !== "rollback") return false

  // If the service's nodes were cut off, the leader may have learned of the crashes only after the monitoring period.
  if (Release.Outcome?.State === "failed later") return false

  // After a later change of the stack, only the operator can say what should run.
  const last = requests.findLast(
    ({ request, outcome }) => outcome !== "refused" && request.op !== "node.update",
  )?.request
  // A repeated deploy changes nothing, so it has nothing to undo.
  const first = requests.find(
    ({ request }) => request.op === "stack.deploy" && versionOf(request.stack.Services[0]) === versionOf(broken),
  )?.request
  if (last !== first || last?.op !== "stack.deploy" || !last.undo) return false

  return containersOf(world, scene, broken.Name).some(
    ({ State, Request }) => State.ExitCode === 1 && versionIn(Request.spec.ContainerSpec?.Env) === versionOf(broken),
  )
}
