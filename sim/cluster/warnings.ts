import { textOf } from "../../core/files/bytes.ts"
import { familiarName } from "../../core/image-name.ts"
import { isCheck } from "../../core/model/check.ts"
import type { Task } from "../../core/model/task.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Reader } from "../../core/store/reader.ts"
import { complete } from "../../core/work.ts"
import { withoutSecrets } from "../../nodes/agent/failure.ts"
import { checkStateOf } from "../../scheduler/condition/check.ts"
import { conditionIn } from "../../scheduler/condition/in-store.ts"
import { baseOf, type SimulatedContainer } from "../docker/engine/containers/container.ts"
import { hasKnownPorts, policyOf } from "../docker/engine/containers/policy.ts"
import { misconfiguration } from "../docker/engine/containers/program.ts"
import type { SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import type { World } from "../world/world.ts"
import { containerOf } from "./convergence/tasks.ts"
import { describePlaceholders, isTestPage, placeholdersOf, sampleTasks, serviceNameOf } from "./placeholders.ts"

/** The warnings that were printed already. A chaos test builds hundreds of clusters with the same stack. */
const printed = new Set<string>()

export function warnOnce(text: string, key = text): void {
  if (!printed.has(key)) console.warn(`drydock: ${text}`)
  printed.add(key)
}

/**
 * Warns of the placeholders of strict tasks. If the test has not set `strict`, it also reports what `strict` would make
 * fail.
 */
export function warnOfGuesses(world: World, strict: boolean | undefined): void {
  if (strict === false) return
  const placeholders = placeholdersOf(world, ({ IsStrict }) => IsStrict === true).filter((one) => !isTestPage(one))
  for (const note of describePlaceholders(placeholders)) warnOnce(note)
  if (strict) return

  for (const [engine, container] of sampleTasks(world)) {
    const failure = !container.IsStrict && forgivenFailure(world, engine, container)
    if (failure)
      warnOnce(
        `${serviceNameOf(container)} would fail on a real cluster: ${failure}\nSet strict: true to simulate that, or strict: false to hide this warning.`,
      )
  }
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

function forgivenFailure(world: World, engine: SimulatedEngine, container: SimulatedContainer): string | undefined {
  const image = familiarName(container.Request.spec.ContainerSpec?.Image ?? "")
  if (world.rules.forgivenPulls?.has(image)) return `${image} was built on another host, and never pushed`

  if (!policyOf({ ...container, IsStrict: true }).isExact) return undefined
  const kernel = engine.kernel(container.Id)
  const failure = kernel?.forgiven?.()
  if (failure || container.Argv.length > 0) return failure
  const refusal = misconfiguration(container)
  if (refusal) return refusal.text.split("\n")[0]

  const { labels, spec } = container.Request
  if (!hasKnownPorts(container) || spec.ContainerSpec?.Args?.length || /PORT=/.test(String(spec.ContainerSpec?.Env)))
    return undefined
  const open = [
    ...engine.imagePorts(container.ImageID).map(Number.parseFloat),
    ...(kernel?.listeningPorts ?? []).map(({ port }) => port),
  ]
  const service = world.bestStore()?.get("services", labels["com.docker.swarm.service.id"] ?? "")
  const targets = service?.Endpoint?.Ports?.map(({ TargetPort = 0 }) => TargetPort) ?? []
  if (targets.length === 0 || targets.some((port) => open.includes(port))) return undefined
  return `${familiarName(baseOf(container))} does not listen on port ${targets[0]}`
}
