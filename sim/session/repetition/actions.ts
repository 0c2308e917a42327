import { shellWord } from "../../../core/shell-word.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import { readerOf } from "../../../nodes/manager/reads.ts"
import { isSameButForScale } from "../../../nodes/manager/stacks/records.ts"
import { describeInput, withHostNames } from "../../world/describe-input.ts"
import type { Input } from "../../world/input.ts"
import type { World } from "../../world/world.ts"

/** The requests that change nothing, although only the leader answers them. */
const dryRuns = /^(plan|explain|capacity)$/

/** The inputs that only read, or that carry the bytes of something else. */
const passive = /^(logs.*|port-.*|download|upload-status|ignored-names|visit|connect|send|disconnect|resize)$/

/** Whether an input is meant to change the cluster. */
export function isAction(input: Input): boolean {
  if (input.type !== "request") return !passive.test(input.type === "engine" ? input.request.op : input.type)
  const { request } = input
  const isPreview = ("preview" in request && request.preview) || ("dryRun" in request && request.dryRun)
  return readerOf(request) === undefined && !dryRuns.test(request.op) && !isPreview
}

/** The command for a fault, a drain or a scaling that is about to be applied. A copied rehearsal makes its steps from these. */
export function commandFor(input: Input, world: World): string | undefined {
  switch (input.type) {
    case "crash":
    case "stop":
    case "start":
      return `drydock machine ${shellWord(input.type)} ${shellWord(input.host)}`
    case "isolate":
      return `drydock machine cut ${shellWord(input.host)}`
    case "heal":
      return "drydock machine heal"
    case "request":
      return commandForUpdate(input.request, world.bestStore())
    default:
      return undefined
  }
}

function commandForUpdate(request: ControlRequest, store: ClusterStore | undefined): string | undefined {
  if (request.op === "node.update") {
    const node = store?.get("nodes", request.name)
    const { Availability } = request.spec
    if (node === undefined || node.Spec.Availability === Availability) return undefined
    return `docker node update --availability ${shellWord(Availability)} ${shellWord(node.Description.Hostname)}`
  }
  if (request.op !== "service.update" || request.rollback) return undefined
  const before = store?.get("services", request.name)?.Spec
  const replicas = request.spec.Mode?.Replicated?.Replicas
  const isScaled = before && before.Mode?.Replicated?.Replicas !== replicas && isSameButForScale(before, request.spec)
  return isScaled ? `docker service scale ${shellWord(`${before.Name}=${replicas}`)}` : undefined
}

/** What users call the requests to an engine whose names do not say it. */
const engineWords: Readonly<Record<string, string>> = {
  create: "create container",
  input: "type into",
  extract: "copy files into",
  networks: "change the networks of",
  upload: "upload a layer",
  "make-image": "build image",
}

/** What an input does, in a few words. Without the `world` in which it is applied, this has none of the user's text. */
export function describeAction(input: Input, world?: World): string {
  const kind = input.type === "request" || input.type === "engine" ? input.request.op : input.type
  const verb = (input.type === "engine" && engineWords[kind]) || kind.replace(/[.-]/, " ")
  if (world === undefined) return "host" in input ? `${verb} on ${input.host}` : verb

  const store = world.bestStore()
  const nameOf = (id: string): string =>
    (["services", "networks", "secrets", "configs"] as const)
      .map((table) => store?.get(table, id)?.Spec.Name)
      .join("") || withHostNames(world, id)
  const known = describeInput(input, world)
  if (known !== undefined) return known.replace(/\b[0-9a-z]{25}\b/g, nameOf)
  if (input.type === "request")
    return `${verb} ${"name" in input.request ? nameOf(input.request.name ?? "") : ""}`.trim()
  if (input.type !== "engine") return verb

  const { containerId, id, container, reference, image, name, volume, network } = Object(input.request)
  const found = world.host(input.host)?.engine.container(containerId ?? id ?? "")?.Name
  const object = container?.name ?? found ?? reference ?? image ?? name ?? volume?.Name ?? network?.Name
  return [verb, object ?? (kind === "input" ? "a command" : []), "on", input.host].flat().join(" ")
}
