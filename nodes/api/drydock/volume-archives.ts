import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { stagedName } from "../../../core/model/data/volume-import.ts"
import { nodeName } from "../../../core/model/node.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import { checksumBlock, prologue } from "../../../core/tar/volume-archive.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import { exportSource, importTarget } from "../../../scheduler/volumes/archives.ts"
import { resolve } from "../../manager/controlapi/resolve.ts"
import type { Gateway, NodeAccess } from "../backend.ts"
import { actorOf, ask } from "../control-request.ts"
import { json, streamed } from "../http/reply.ts"
import { type Call, fromAnswer } from "../http/route.ts"
import { currentStore, importId, pauseLimitOf, sendChecked } from "./archive-requests.ts"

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
