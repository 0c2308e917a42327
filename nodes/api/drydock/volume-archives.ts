import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { stagedName } from "../../../core/model/data/volume-import.ts"
import { nodeName } from "../../../core/model/node.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import { ArchiveCheck } from "../../../core/tar/archive-check.ts"
import { checksumBlock, prologue } from "../../../core/tar/volume-archive.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import { exportSource, importTarget } from "../../../scheduler/volumes/archives.ts"
import { resolve } from "../../manager/controlapi/resolve.ts"
import type { ArchiveUpload, Gateway, NodeAccess } from "../backend.ts"
import { actorOf, ask } from "../control-request.ts"
import { json, streamed } from "../http/reply.ts"
import { type Call, fromAnswer } from "../http/route.ts"

const defaultPause_ms = 30_000
const pause_ms_limit = 3_600_000

/** Returns the store after a read from the cluster, so that it has every write that was acknowledged before. */
export const currentStore = Effect.fnUntraced(function* (gateway: Gateway, name: string) {
  yield* ask(gateway, { op: "volume.homes", name })
  return gateway.swarm.store?.() ?? (yield* Effect.fail(apiError(503, "this node is no longer a manager")))
})

/** The longest time for which an export may pause containers. */
export function pauseLimitOf(call: Call): Effect.Effect<number, ApiError> {
  const pause_ms_max = Number(call.query("maxPauseMs") ?? defaultPause_ms)
  return pause_ms_max > 0 && pause_ms_max <= pause_ms_limit
    ? Effect.succeed(pause_ms_max)
    : Effect.fail(apiError(400, "the longest pause must be between 1ms and 1h"))
}

/**
 * POST /drydock/volumes/NAME/export, and /drydock/volumes/NAME/copies/NODE/export for one node's copy. After an error the
 * response breaks off, and has no checksum.
 */
export const exportVolume = Effect.fnUntraced(function* (gateway: Gateway, nodes: NodeAccess, call: Call) {
  const name = call.param("name")
  const pause_ms_max = yield* pauseLimitOf(call)
  const reference = call.param("node")
  const store = yield* currentStore(gateway, name)
  const chosen = reference ? yield* fromAnswer(resolve(store, "nodes", reference)) : undefined
  const { nodeId, expected } = yield* fromAnswer(exportSource(store, name, chosen))
  const { facts, content } = yield* nodes.exportVolume(nodeId, { name, expected, pause_ms_max })

  const hash = createHash("sha256")
  const archive = Stream.concat(Stream.make(prologue(facts)), content).pipe(
    Stream.tap((bytes) => Effect.sync(() => hash.update(bytes))),
    Stream.concat(Stream.suspend(() => Stream.make(checksumBlock(hash.digest("hex"))))),
  )
  return streamed(archive, "application/x-tar")
})

/**
 * POST /drydock/volumes/NAME/import. It responds once the archive is unpacked on the node and the leader has accepted
 * the import. With `dryRun` it only chooses the node.
 */
export const importVolume = Effect.fnUntraced(function* (gateway: Gateway, nodes: NodeAccess, call: Call) {
  const name = call.param("name")
  const reference = call.query("node")
  const store = yield* currentStore(gateway, name)
  const chosen = reference ? yield* fromAnswer(resolve(store, "nodes", reference)) : undefined
  const node = yield* fromAnswer(importTarget(store, name, chosen))
  const id = importId(gateway)
  const accepted = json({ ID: id, NodeID: node.ID, Node: nodeName(node) })
  if (call.flag("dryRun")) return accepted

  const staged = stagedName(name, id)
  yield* Effect.scoped(Effect.flatMap(nodes.stageVolume(node.ID, staged), (upload) => sendChecked(call, upload)))

  const discard = Effect.catch(nodes.removeVolume(node.ID, staged), (error) =>
    Effect.sync(() => reportUnless("cannot remove the files of a refused import", error)),
  )
  // The staged files stay after a server error (5xx), because the import may still take effect.
  yield* Effect.tapError(
    ask(gateway, { op: "volume.import", name, node: node.ID, id, by: actorOf(gateway, call) }),
    ({ status }) => (status < 500 ? discard : Effect.void),
  )
  return accepted
})

const importCounts = new WeakMap<Gateway, number>()

/** A new ID for an import. It is unique without randomness, so that a simulation can repeat it. */
export function importId(gateway: Gateway): string {
  const count = (importCounts.get(gateway) ?? 0) + 1
  importCounts.set(gateway, count)
  const { nodeId, now } = gateway.local()
  return createHash("sha256").update(`${nodeId} ${now} ${count}`).digest("hex").slice(0, 25)
}

/**
 * Uploads the body, and checks that the archive is intact. It reads the body to its end even after an error, because a
 * client that is still sending would not see the response.
 */
export const sendChecked = Effect.fnUntraced(function* (call: Call, upload: ArchiveUpload) {
  const check = new ArchiveCheck()
  let failure: ApiError | undefined
  const note = (error: ApiError) =>
    Effect.sync(() => {
      failure = error
    })
  yield* Stream.runForEach(call.stream, (bytes) =>
    check.push(bytes) || failure ? Effect.void : Effect.catch(upload.write(bytes), note),
  )

  const damage = check.end()
  if (damage) return yield* Effect.fail(apiError(400, `nothing was imported from the archive, because ${damage}`))
  yield* failure ? Effect.fail(failure) : upload.finish
})
