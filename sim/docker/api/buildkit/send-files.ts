import * as Effect from "effect/Effect"
import { textOf } from "../../../../core/files/bytes.ts"
import type { Entry, File, Folder } from "../../../../core/files/entry.ts"
import { dataParts } from "../../../../core/files/large-file.ts"
import { packPieces } from "../../../../core/tar/tar.ts"
import { collect } from "../../../../core/work.ts"
import { inTurns } from "../turns.ts"
import type { GrpcClient, GrpcFailure } from "./grpc.ts"
import { BytesMessage, Packet } from "./messages.ts"
import { decode, encode } from "./protobuf.ts"

const method = "/moby.filesync.v1.FileSend/DiffCopy"

/** Selects the first of the outputs that the client may want. */
const headers = { "buildkit-attachable-exporter-id": "0" }

/** Bytes of a file in one message. */
const chunk_length = 32 * 1024

type Named = readonly [path: string, entry: Entry]

function* sorted(folder: Folder, above = ""): Generator<Named> {
  for (const [name, entry] of [...folder.entries].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (entry.type !== "device") yield [above + name, entry]
    if (entry.type === "folder") yield* sorted(entry, `${above}${name}/`)
  }
}

function* statPackets(entries: ReadonlyArray<Named>): Generator<Uint8Array> {
  for (const [path, entry] of entries) yield encode(Packet, { stat: statOf(path, entry) })
  yield encode(Packet, {})
}

function* dataPackets(id: number, entry: File): Generator<Uint8Array> {
  for (const part of dataParts(entry, chunk_length))
    yield encode(Packet, { type: 2, id, data: Buffer.from(part, "latin1") })
  yield encode(Packet, { type: 2, id })
}

/** `docker build -o FOLDER`: lists the files in the order of their paths, and sends each as the client requests it. */
export const sendFiles = (client: GrpcClient, root: Folder): Effect.Effect<void, GrpcFailure> =>
  Effect.flatMap(inTurns(collect(sorted(root))), (entries) =>
    client.stream(
      method,
      headers,
      (message, call) => {
        const { type, id } = decode(Packet, message)
        const entry = entries[id]?.[1]
        if (type === 1 && entry?.type === "file") call.sendAll(dataPackets(id, entry))
        else if (type === 3) {
          call.send(encode(Packet, { type: 3 }))
          call.end()
        }
      },
      (call) => call.sendAll(statPackets(entries)),
    ),
  )

const kinds: Readonly<Record<Entry["type"], number>> = { file: 0, folder: 2 ** 31, symlink: 2 ** 27, device: 0 }

const statOf = (path: string, entry: Entry) => ({
  path: textOf(path),
  mode: kinds[entry.type] + (entry.mode & 0o777),
  uid: entry.uid,
  gid: entry.gid,
  modified: entry.time * 1e6,
  ...(entry.type === "file" && { size: entry.data.length }),
  ...(entry.type === "symlink" && { target: textOf(entry.target) }),
})

function* archiveMessages(root: Folder): Generator<Uint8Array> {
  for (const piece of packPieces(sorted(root)))
    for (let at = 0; at < piece.length; at += chunk_length)
      yield encode(BytesMessage, { data: piece.subarray(at, at + chunk_length) })
}

/** `docker build -o type=tar,dest=FILE` */
export const sendArchive = (client: GrpcClient, root: Folder): Effect.Effect<void, GrpcFailure> =>
  client.stream(
    method,
    headers,
    () => {},
    (call) => {
      call.sendAll(archiveMessages(root))
      call.end()
    },
  )
