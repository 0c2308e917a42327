// Lets a rollback skip scripts, which are services that finish but are not jobs. Any change starts a script again,
// unless the change is a rollback and the script has the label drydock.rollback=skip.

import { modeOf, replicasOf } from "../../../core/model/defaults.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { skippedMessage } from "../../../scheduler/dependencies/run-once.ts"
import { mayGetTask } from "../../../scheduler/orchestrator/nodes.ts"
import { newTask, type SlotOrNode, stopTask } from "../../../scheduler/tasks.ts"
import { mayBeOneShot } from "./one-shots.ts"
import { releasesOf } from "./records.ts"
import { choiceFor, describeRun, hasInitJobs } from "./rollback-jobs.ts"
import { type Step, servicesWith } from "./steps.ts"
import type { ReleaseContext } from "./take-step.ts"

/** The names of the scripts that have completed, in the last release or the one before. Call it before the steps. */
export function* completedScripts(tx: Transaction, stack: string): Work<ReadonlySet<string>> {
  const names = new Set(releasesOf(tx, stack).at(-1)?.Trial.OneShots)
  for (const service of tx.find("services", "stack", stack).filter(mayBeOneShot)) {
    // A service with `pre_start` jobs may be a server that has begun to exit at once, and whose label is only for those
    // jobs.
    if (hasInitJobs(service.Spec)) continue
    if ((yield* conditionIn(tx, service, tx.wallTime)).state === "completed") names.add(service.Spec.Name)
  }
  return names
}

/**
 * Skips those of the `completed` scripts that ask for it, and returns the sentences that say so. `left` has the stack's
 * specs before the steps.
 */
export function skipScripts(
  context: ReleaseContext,
  steps: ReadonlyArray<Step>,
  left: ReadonlyArray<ServiceSpec>,
  completed: ReadonlySet<string>,
): ReadonlyArray<string> {
  const { tx } = context
  const scripts = servicesWith(steps, "create", "update", "replace")
    .filter((name) => completed.has(name))
    .flatMap((name) => tx.find("services", "name", name))
    .filter((script) => mayBeOneShot(script) && choiceFor(script.Spec, left) === "skip")

  for (const script of scripts) fillSlots(context, script)
  return scripts.map(({ Spec }) => describeRun(Spec.Name, "skipped"))
}

/**
 * Fills a script's slots with complete tasks, so that it does not run: the orchestrator starts no task in a slot whose
 * last one is complete and has the present spec.
 */
function fillSlots(context: ReleaseContext, script: Service): void {
  const { tx } = context
  const { ID, Spec, SpecVersion, Deploy } = script
  for (const task of tx.find("tasks", "service", ID)) stopTask(tx, task.ID, "shutdown", Deploy?.Revision)

  const places: ReadonlyArray<SlotOrNode> =
    modeOf(Spec) === "global"
      ? [...tx.all("nodes")].filter((node) => mayGetTask(script, node)).map((node) => ({ NodeID: node.ID }))
      : slotNumbersOf(tx, script).map((Slot) => ({ Slot }))
  for (const place of places) {
    const task = newTask(context, script, place, Deploy?.Revision, "shutdown")
    tx.update("tasks", { ...task, SpecVersion, Status: { ...task.Status, State: "complete", Message: skippedMessage } })
  }
}

/** The slots that a service uses, and as many more as its replicas need. */
function slotNumbersOf(tx: Transaction, { ID, Spec }: Service): ReadonlyArray<number> {
  const kept = tx.find("tasks", "service", ID).filter(({ DesiredState }) => DesiredState !== "remove")
  const slots = new Set(kept.flatMap(({ Slot }) => Slot ?? []))
  for (let slot = 1; slots.size < replicasOf(Spec); slot++) slots.add(slot)
  return [...slots]
}
