// The steps of `drydock backup` and `drydock restore`. The client drives them, because it has the archives.

import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { type ApiError, apiError } from "../../../core/errors.ts"
import type { CopyState } from "../../../core/model/data/backup.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { stagedName } from "../../../core/model/data/volume-import.ts"
import { asideName } from "../../../core/model/data/volume-mark.ts"
import { runsThisRelease } from "../../../core/model/features.ts"
import { nodeName } from "../../../core/model/node.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { useOfArchive } from "../../../scheduler/data/backups/archive-users.ts"
import { applyStates, listCopies } from "../../../scheduler/data/backups/inventory.ts"
import { restartsFor } from "../../../scheduler/data/backups/restore-commit.ts"
import { namesToInspect, planRestore, type StateOf } from "../../../scheduler/data/backups/restore-plan.ts"
import { exportSource, importTarget } from "../../../scheduler/volumes/archives.ts"
import { resolve } from "../../manager/controlapi/resolve.ts"
import { type BackupListing, ExportBody, InstallBody, PlanBody, stagingBase } from "../../protocol/backup.ts"
import { encodeExecFrame } from "../../protocol/exec-session.ts"
import type { Gateway, NodeAccess } from "../backend.ts"
import { actorOf, ask } from "../control-request.ts"
import { json, streamed } from "../http/reply.ts"
import { type Call, fromAnswer } from "../http/route.ts"
import { currentStore, importId, pauseLimitOf, sendChecked } from "./archive-requests.ts"
import { errorFrame } from "./task-exec.ts"

/** How many nodes are asked at the same time. */
const inspections_max = 16

const bodyOf = <A>(call: Call, schema: Schema.Codec<A, unknown>): Effect.Effect<A, ApiError> =>
  Effect.flatMap(call.body, (body) =>
    Effect.mapError(Schema.decodeUnknownEffect(schema)(body), ({ message }) => apiError(400, message)),
  )

/** Asks nodes what they have under these names. */
const inspect = Effect.fnUntraced(function* (
  nodes: NodeAccess,
  names: ReadonlyMap<string, ReadonlyArray<string>>,
  withSizes: boolean,
) {
  const answers = new Map<string, ReadonlyMap<string, CopyState | undefined> | string>()
  yield* Effect.forEach(
    [...names].filter(([, own]) => own.length > 0),
    ([nodeId, own]) =>
      Effect.match(nodes.inspectCopies(nodeId, own, withSizes), {
        onSuccess: (states) => answers.set(nodeId, new Map(own.map((name, index) => [name, states[index]]))),
        onFailure: ({ message }) => answers.set(nodeId, message),
      }),
    { concurrency: inspections_max },
  )
  const stateOf: StateOf = (nodeId, name) => {
    const answer = answers.get(nodeId)
    return typeof answer === "string" ? answer : answer?.get(name)
  }
  return stateOf
})

/** POST /drydock/backups/list: the copies that a backup has to save. */
export const listBackup = Effect.fnUntraced(function* (gateway: Gateway, nodes: NodeAccess) {
  const store = yield* currentStore(gateway, "")
  const { now } = gateway.local()
  const copies = listCopies(store)
  const names = new Map<string, Array<string>>()
  for (const { NodeID, Name, Through = [], IsSkipped, Problem } of copies)
    if (!IsSkipped && !Problem) names.set(NodeID, [...(names.get(NodeID) ?? []), Name, ...Through])

  const stateOf = yield* inspect(nodes, names, true)
  const Copies = applyStates(copies, ({ NodeID, IsSkipped, Problem }, name) =>
    IsSkipped || Problem ? undefined : stateOf(NodeID, name),
  )
  return json({ Now: now, Copies } satisfies BackupListing)
})

/**
 * POST /drydock/backups/export: copies of one node, as they all are at one instant. The response has the frames of an exec
 * session: a "start" frame with the facts before each archive, and "exit" or "error" at the end.
 */
export const exportCopies = Effect.fnUntraced(function* (gateway: Gateway, nodes: NodeAccess, call: Call) {
  const pause_ms_max = yield* pauseLimitOf(call)
  const { NodeID, Copies } = yield* bodyOf(call, ExportBody)
  const store = yield* currentStore(gateway, Copies[0]?.Name ?? "")
  const copies = yield* Effect.forEach(
    Copies,
    Effect.fnUntraced(function* ({ Name: name, Scope }) {
      if (Scope !== "cluster") return { name }
      const { nodeId, expected } = yield* fromAnswer(exportSource(store, name))
      return nodeId === NodeID
        ? { name, expected }
        : yield* Effect.fail(apiError(409, `volume ${name} has moved since the backup began`))
    }),
  )

  const frames = nodes.exportCopies(NodeID, { copies, pause_ms_max }).pipe(
    Stream.map((part) =>
      encodeExecFrame(part instanceof Uint8Array ? { type: "stdout", data: part } : { type: "start", request: part }),
    ),
    Stream.concat(Stream.make(encodeExecFrame({ type: "exit", code: 0 }))),
    Stream.catch((error) => Stream.make(encodeExecFrame(errorFrame(error)))),
  )
  return streamed(frames, "application/x-tar")
})

/** Refuses a restore while a manager that may become the leader cannot record it. */
function requireRelease(store: Reader): Effect.Effect<void, ApiError> {
  const older = store
    .find("nodes", "role", "manager")
    .find((node) => node.Status.State === "ready" && !runsThisRelease(node))
  return older
    ? Effect.fail(apiError(409, `the manager ${nodeName(older)} runs an earlier release, so upgrade it first`))
    : Effect.void
}

/** POST /drydock/backups/plan: what a restore of these archives would do. It changes nothing. */
export const planBackupRestore = Effect.fnUntraced(function* (gateway: Gateway, nodes: NodeAccess, call: Call) {
  const body = yield* bodyOf(call, PlanBody)
  const store = yield* currentStore(gateway, "")
  yield* requireRelease(store)
  const chosen = yield* Effect.forEach(Object.entries(body.Nodes), ([former, reference]) =>
    Effect.map(fromAnswer(resolve(store, "nodes", reference)), ({ ID }) => [former, ID] as const),
  )
  const request = { ...body, Nodes: Object.fromEntries(chosen) }
  const { now } = gateway.local()
  const stateOf = yield* inspect(nodes, namesToInspect(store, request), false)
  return json(planRestore(store, request, stateOf, Math.max(now, gateway.local().now)))
})

/** POST /drydock/backups/stage: unpacks the archive in the body into a new volume on a node. */
export const stageCopy = Effect.fnUntraced(function* (gateway: Gateway, nodes: NodeAccess, call: Call) {
  const ID = importId(gateway)
  const Volume = stagedName(stagingBase(call.query("name") ?? ""), ID)
  yield* Effect.scoped(
    Effect.flatMap(nodes.stageVolume(call.query("node") ?? "", Volume), (upload) => sendChecked(call, upload)),
  )
  return json({ ID, Volume })
})

/**
 * POST /drydock/backups/install: gives staged archives to their services. The node's own copies are replaced first, so
 * that a task which also waits for an import finds all its data. A client that goes away does not interrupt it.
 */
export const installCopies = Effect.fnUntraced(function* (gateway: Gateway, nodes: NodeAccess, call: Call) {
  const { BackupAt, NodeID, Staged } = yield* bodyOf(call, InstallBody)
  const store = yield* currentStore(gateway, Staged[0]?.Archive.Name ?? "")
  const node = yield* fromAnswer(resolve(store, "nodes", NodeID))
  const copies = yield* Effect.forEach(
    Staged,
    Effect.fnUntraced(function* (staged) {
      const { Name, Scope } = staged.Archive
      const use = useOfArchive(store, staged.Archive)
      if (use === undefined) return yield* Effect.fail(apiError(409, `no service of this cluster writes to ${Name}`))
      if (Scope === "cluster") yield* fromAnswer(importTarget(store, Name, node))
      return { ...staged, use, name: use.nameOn(node), isShare: Scope === "share", isImport: Scope === "cluster" }
    }),
  )

  const own = copies.filter(({ isImport }) => !isImport)
  const restarts = restartsFor(store, node, own)
  const toInstall = own.map(({ name, use, ID, Volume, Archive }) => ({
    name,
    staged: Volume,
    aside: asideName(isFolderName(name) ? "" : name, ID),
    labels: use.labels,
    isFile: Archive.IsFile === true,
    isProjectPath: use.isProjectPath === true,
  }))
  const arrived = copies.map(({ name: Name, Archive, ID, isImport }) => {
    return { Name, BackupAt, File: Archive.File, From: Archive.NodeID, ...(isImport && { ImportID: ID }) }
  })

  const install = Effect.gen(function* () {
    const asides = own.length > 0 ? yield* nodes.installCopies(node.ID, toInstall) : []
    yield* ask(gateway, { op: "data.restore", node: node.ID, copies: arrived, restarts, by: actorOf(gateway, call) })
    return json({ SetAside: Object.fromEntries(own.map(({ Archive }, index) => [Archive.File, asides[index] ?? ""])) })
  })
  return yield* Effect.uninterruptible(install)
})
