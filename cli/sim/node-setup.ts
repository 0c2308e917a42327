import * as Result from "effect/Result"
import { parseCpus, parseSize } from "../../core/go/units.ts"
import { allowances, offerLabels } from "../../core/model/labels/values/offer.ts"
import { isEngineVersion, simulatedEngineVersion } from "../../sim/docker/engine/description.ts"
import type { HostSizes } from "../../sim/world/world.ts"
import { many, one } from "../args/flag.ts"
import { csvFields, cut } from "../service/options/key-value.ts"

/** Value of one `--node`, for a single node or all `managers` or `workers`. */
export interface NodeOption {
  readonly name: string
  readonly engineVersion?: string
  readonly NanoCPUs?: number
  readonly MemoryBytes?: number
  /** What the node allows, as with `drydock daemon --allow`. */
  readonly allow?: ReadonlyArray<string>
  readonly labels: Readonly<Record<string, string>>
}

export const nodeOptions = many<NodeOption>(
  "node",
  "Resources and labels of a machine, or of all managers or workers: NAME,cpus=16,memory=64G,label=disk=ssd,allow=privileged",
  parseNode,
)

export const engineVersionOption = one(
  "string",
  "Release of Docker whose API the machines have: 28.5, or 29.0 to 29.7 (default 28.5)",
  (text) => {
    const version = ["28", "28.5"].includes(text)
      ? simulatedEngineVersion
      : ["29", "29.7"].includes(text)
        ? "29.7.2"
        : text.replace(/^\d+\.\d+$/, "$&.0")
    return isEngineVersion(version) ? Result.succeed(version) : Result.fail("expected 28.5, or 29.0 to 29.7")
  },
)

function parseNode(text: string): Result.Result<NodeOption, string> {
  const [name = "", ...fields] = csvFields(text)
  if (name === "" || name.includes("="))
    return Result.fail(`invalid node '${text}': it must start with a machine's name`)
  let option: NodeOption = { name, labels: {} }
  for (const field of fields) {
    const [key, value] = cut(field)
    if (key === "label") {
      const [label, labelValue] = cut(value)
      if (label === "") return Result.fail(`invalid label '${value}': empty name`)
      option = { ...option, labels: { ...option.labels, [label]: labelValue } }
      continue
    }
    if (key === "allow") {
      if (!allowances.some((one) => one === value))
        return Result.fail(`invalid allow '${value}': expected ${allowances.join(", ")}`)
      option = { ...option, allow: [...(option.allow ?? []), value] }
      continue
    }
    if (key !== "cpus" && key !== "memory")
      return Result.fail(`invalid field '${key}': expected cpus, memory, label or allow`)
    const amount = key === "cpus" ? parseCpus(value) : Result.map(parseSize(value), Number)
    if (Result.isFailure(amount)) return Result.fail(amount.failure)
    if (amount.success <= 0) return Result.fail(`invalid ${key} '${value}': must be greater than 0`)
    option = { ...option, [key === "cpus" ? "NanoCPUs" : "MemoryBytes"]: amount.success }
  }
  return Result.succeed(option)
}

export interface NodeSetup {
  readonly sizes: HostSizes
  /** Labels of nodes, by name. */
  readonly labels: Readonly<Record<string, Readonly<Record<string, string>>>>
}

/** Size and labels of each node. Later options win; unknown names are an error. */
export function nodeSetup(
  options: ReadonlyArray<NodeOption>,
  managers: number,
  workers: number,
): Result.Result<NodeSetup, string> {
  const named = (name: string, count: number) => Array.from({ length: count }, (_, i) => `${name}${i + 1}`)
  const groups = { managers: named("manager", managers), workers: named(managers === 0 ? "node" : "worker", workers) }
  const all = [...groups.managers, ...groups.workers]
  const sizes: Record<string, HostSizes[string]> = {}
  const labels: Record<string, Readonly<Record<string, string>>> = {}
  for (const { name, labels: more, allow, ...size } of options) {
    const selected =
      name === "managers" || name === "workers" ? groups[name] : all.filter((machine) => machine === name)
    if (selected.length === 0)
      return Result.fail(`--node: no such machine: ${name} (expected one of ${all.join(", ")})`)
    if (managers === 0 && Object.keys(more).length > 0) {
      return Result.fail("--node: labels require a swarm: use docker node update --label-add later")
    }
    for (const machine of selected) {
      sizes[machine] = { ...sizes[machine], ...size, ...(allow && { labels: { [offerLabels.allowed]: allow.join() } }) }
      if (Object.keys(more).length > 0) labels[machine] = { ...labels[machine], ...more }
    }
  }
  return Result.succeed({ sizes, labels })
}
