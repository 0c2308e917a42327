import * as Effect from "effect/Effect"
import { textOf } from "../../files/bytes.ts"
import type { Entry, Folder } from "../../files/entry.ts"
import { walk } from "../../files/file-system.ts"
import { pack } from "../../files/tar.ts"
import type { GrpcClient, GrpcFailure } from "./grpc.ts"
import { BytesMessage, Packet } from "./messages.ts"
import { decode, encode } from "./protobuf.ts"

const method = "/moby.filesync.v1.FileSend/DiffCopy"

/** The client may want several outputs; this is its first. */
const headers = { "buildkit-attachable-exporter-id": "0" }

/** Bytes of a file in one message. */
const chunk_length = 32 * 1024

const chunksOf = (data: Buffer): ReadonlyArray<Buffer> =>
  Array.from({ length: Math.ceil(data.length / chunk_length) }, (_, at) =>
    data.subarray(at * chunk_length, (at + 1) * chunk_length),
  )

const sorted = (folder: Folder): ReadonlyArray<readonly [string, Entry]> =>
  [...folder.entries]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, entry]) => [
      [name, entry] as const,
      ...(entry.type === "folder" ? sorted(entry).map(([inner, one]) => [`${name}/${inner}`, one] as const) : []),
    ])

/** `docker build -o FOLDER`: the client writes the files as it asks for them, in the order of their paths. */
export const sendFiles = (client: GrpcClient, root: Folder): Effect.Effect<void, GrpcFailure> =>
  Effect.suspend(() => {
    const entries = sorted(root).filter(([, { type }]) => type !== "device")
    return client.stream(
      method,
      headers,
      (message, call) => {
        const { type, id } = decode(Packet, message)
        const entry = entries[id]?.[1]
        if (type === 1 && entry?.type === "file") {
          for (const data of chunksOf(Buffer.from(entry.data, "latin1")))
            call.send(encode(Packet, { type: 2, id, data }))
          call.send(encode(Packet, { type: 2, id }))
        } else if (type === 3) {
          call.send(encode(Packet, { type: 3 }))
          call.end()
        }
      },
      (call) => {
        for (const [path, entry] of entries) call.send(encode(Packet, { stat: statOf(path, entry) }))
        call.send(encode(Packet, {}))
      },
    )
  })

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

/** `docker build -o type=tar,dest=FILE` */
export const sendArchive = (client: GrpcClient, root: Folder): Effect.Effect<void, GrpcFailure> =>
  client.stream(
    method,
    headers,
    () => {},
    (call) => {
      const archive = pack([...walk(root)].map(([path, entry]) => [path.slice(1), entry]))
      for (const data of chunksOf(archive)) call.send(encode(BytesMessage, { data }))
      call.end()
    },
  )
