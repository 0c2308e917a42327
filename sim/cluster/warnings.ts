import { textOf } from "../../core/files/bytes.ts"
import { isCheck } from "../../core/model/check.ts"
import type { Task } from "../../core/model/task.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Reader } from "../../core/store/reader.ts"
import { complete } from "../../core/work.ts"
import { withoutSecrets } from "../../nodes/agent/failure.ts"
import { checkStateOf } from "../../scheduler/condition/check.ts"
import { conditionIn } from "../../scheduler/condition/in-store.ts"
import type { World } from "../world/world.ts"
import { containerOf } from "./convergence/tasks.ts"
import { describePlaceholders, placeholdersOf } from "./placeholders.ts"

/** The warnings that were printed already. A chaos test builds hundreds of clusters with the same stack. */
const printed = new Set<string>()

export function warnOnce(text: string, key = text): void {
  if (!printed.has(key)) console.warn(`drydock: ${text}`)
  printed.add(key)
}

/** Warns of the placeholders of strict tasks. */
export function warnOfPlaceholders(world: World): void {
  const placeholders = placeholdersOf(world, ({ IsStrict }) => IsStrict === true).filter(
    ({ kind }) => kind !== "test page",
  )
  for (const note of describePlaceholders(placeholders)) warnOnce(note)
}

/** Warns of checks that the simulation cannot judge. Such a check fails no wait, whatever it has printed. */
export function warnOfUnjudgedChecks(world: World, reader: Reader): void {
  for (const service of reader.all("services")) {
    if (!isCheck(service.Spec)) continue
    const condition = complete(conditionIn(reader, service, world.now))
    const result = checkStateOf(service, condition)
    if (result.state !== "not run" || result.gap === undefined) continue
    const text = `The check ${service.Spec.Name} decides nothing, because the simulation cannot judge it: ${result.gap}`
    const output = condition.slots.slice(0, 1).flatMap(({ task }) => lastOutputOf(world, task))
    warnOnce([text, ...output.map((line) => `  | ${line}`)].map(shownLine).join("\n"), text)
  }
}

function lastOutputOf(world: World, task: Task): ReadonlyArray<string> {
  const host = world.host(task.NodeID ?? "")
  const container = host && containerOf(host, task)
  if (!container) return []
  const log = host.engine.logs(container.Id, {}).map(({ data }) => textOf(data))
  const output = host.engine.healthLog(container.Id).at(-1)?.Output ?? log.join("")
  return withoutSecrets(output, container.Request).split("\n").filter(Boolean).slice(-5)
}
