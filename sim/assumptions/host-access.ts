import type { StackSpecs } from "../../compose/index.ts"
import type { Need } from "../../core/model/labels/values/needs.ts"
import { labelsFor } from "../../core/model/labels/values/offer.ts"
import { simulatedDevices } from "../docker/engine/description.ts"
import { statement } from "./words.ts"

/** The engine labels of nodes that allow and have what a project's keys need, such as `privileged` or a GPU. */
export function assumeHostAccess({ dropped = [] }: StackSpecs): {
  readonly labels: Readonly<Record<string, string>>
  readonly assumed: ReadonlyArray<string>
} {
  const needs = dropped.flatMap((key) => key.needs ?? [])
  const namesOf = (kind: Need["kind"]): ReadonlyArray<string> => [
    ...new Set(needs.flatMap((need) => (need.kind === kind && "name" in need ? need.name : []))),
  ]
  const besides = (own: ReadonlyArray<string>, more: ReadonlyArray<string>) =>
    more.length > 0 ? [...own, ...more] : []
  const gpus = Math.min(gpus_max, Math.max(0, ...needs.map((need) => (need.kind === "GPUs" ? need.count : 0))))
  const labels = labelsFor({
    allowed: namesOf("allowance"),
    devices: besides(simulatedDevices, namesOf("device")),
    runtimes: besides(["runc"], namesOf("runtime")),
    addresses: namesOf("address"),
    gpus: Array.from({ length: gpus }, (_, index) => `${index}`),
  })
  const keys = new Set(dropped.flatMap(({ key, needs }) => (needs && Object.keys(labels).length > 0 ? key : [])))
  return { labels, assumed: statement([...keys], "works on every node", "work on every node") }
}

const gpus_max = 16
