// Carries out a command line as it was printed. A run has to be deterministic, so this sends the command's requests
// itself. The tests in test/nodes/diagnosis/ give the same commands to the real command line.

import * as Result from "effect/Result"
import { splitWords } from "../../../core/go/words.ts"
import { stagedName } from "../../../core/model/data/volume-import.ts"
import { planRestore, type StateOf } from "../../../scheduler/data/backups/restore-plan.ts"
import { inspectCopy } from "../../../sim/docker/engine/volumes/export-copies.ts"
import { plainVolume } from "../../../sim/docker/engine/volumes/mounts.ts"
import type { Scene } from "./scene.ts"

type Command = (scene: Scene, ...operands: ReadonlyArray<string>) => unknown

/** The commands by their words, where "_" stands for an operand. */
const commands: Readonly<Record<string, Command>> = {
  "machine start _": ({ cluster }, host = "") => cluster.start(host),
  "machine fail _ engine-up": ({ cluster }, host = "") => cluster.startEngine(host),
  "node update --availability active _": ({ cluster }, node = "") => cluster.activate(node),
  "node update --label-add _ _"({ cluster }, label = "", node = "") {
    const [key = "", value = ""] = label.split("=")
    cluster.labelNode(node, { [key]: value })
  },
  "service scale _"({ cluster }, operand = "") {
    const [service = "", replicas] = operand.split("=")
    cluster.scale(service, Number(replicas))
  },
  "service update --force _": ({ cluster }, service = "") => cluster.act({ do: "force-update", service }),
  "service rollback --to _ _": ({ cluster }, revision, name = "") =>
    cluster.request({ op: "service.restore", name, revision: Number(revision) }),
  "stack rollback --to _ _": ({ cluster }, to, stack = "") => cluster.rollbackStack(stack, { to: Number(to) }),
  "volume use _ _": ({ cluster }, name = "", node = "") =>
    cluster.request({ op: "volume.use", name, node, empty: false }),
  "volume use --empty _ _": ({ cluster }, name = "", node = "") =>
    cluster.request({ op: "volume.use", name, node, empty: true }),
  "volume move _ _": ({ cluster }, name = "", node = "") =>
    cluster.request({ op: "volume.move", name, node, verify: false }),
  "restore FOLDER _": restoreBackup,
}

/** Runs a line that starts with `drydock`. Throws if it is refused, or is no known command. */
export function runCommand(scene: Scene, line: string): void {
  const [, ...words] = Result.getOrThrow(splitWords(line))
  for (const [usage, command] of Object.entries(commands)) {
    const pattern = usage.split(" ")
    if (pattern.length !== words.length || pattern.some((word, at) => word !== "_" && word !== words[at])) continue
    command(scene, ...words.filter((_, at) => pattern[at] === "_"))
    return
  }
  throw new Error(`the operator does not know the command ${line}`)
}

/** Restores a protected volume by the plan of `drydock restore FOLDER NAME`. */
function restoreBackup({ cluster, backups }: Scene, name = ""): void {
  const store = cluster.world.bestStore()
  const { copy, archive } = backups.get(name) ?? {}
  if (store === undefined || copy === undefined) throw new Error(`no manager is up, or the backup lacks ${name}`)

  const stateOf: StateOf = (nodeId, wanted) => {
    const host = cluster.world.host(nodeId)
    return host?.running && host.hasEngine ? inspectCopy(host.engine, wanted, cluster.now) : "it does not answer"
  }
  const request = { BackupAt: cluster.now, Archives: [copy], Nodes: {}, Replace: false, IsNamed: true }
  const [step] = planRestore(store, request, stateOf, cluster.now).Steps
  const { Action, Reason, Node: host = "", NodeID: node = "" } = step ?? {}
  if (Action !== "restore" && Action !== "replace") throw new Error(`${name} is not restored: ${Reason ?? Action}`)

  const ImportID = `i${cluster.now}`
  const volume = plainVolume(stagedName(name, ImportID), cluster.now)
  cluster.apply({ type: "engine", host, request: { op: "create-volume", volume, archive: archive ?? "" } })
  const copies = [{ Name: name, BackupAt: request.BackupAt, File: copy.File, From: copy.NodeID, ImportID }]
  cluster.request({ op: "data.restore", node, copies, restarts: [] })
}
