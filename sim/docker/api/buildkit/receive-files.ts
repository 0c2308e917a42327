import * as Effect from "effect/Effect"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { type Entry, type Folder, file, folder, partsOf, symlink } from "../../../../core/files/entry.ts"
import { copied_min, joinedFile } from "../../../../core/files/large-file.ts"
import { lengthOf } from "../../../../core/files/pieces.ts"
import { limits } from "../../../../core/limits.ts"
import { merging } from "../../files/layer.ts"
import { inTurns } from "../turns.ts"
import type { GrpcClient, GrpcFailure } from "./grpc.ts"
import { Packet } from "./messages.ts"
import { decode, encode, type MessageOf } from "./protobuf.ts"

export interface Wanted {
  /** One of the folders that the client offers: "context", "dockerfile". */
  readonly name: string
  /** If given, only these paths or patterns are received, with the links on their way. */
  readonly paths?: ReadonlyArray<string>
  /** What .dockerignore leaves out. */
  readonly excluded?: ReadonlyArray<string>
}

/** The most files in a received folder. */
const files_max = 100_000

type Stat = NonNullable<MessageOf<typeof Packet>["stat"]>

/** A file whose data was requested. */
interface Arrival {
  readonly path: string
  readonly pieces: Array<string>
  /** The data that has arrived after `pieces`. */
  readonly chunks: Array<Uint8Array>
}

/** Whether an entry is a folder. Go's os.FileMode has the kind of a file in its upper bits. */
const isFolder = ({ mode }: Stat): boolean => mode >= 2 ** 31
const isLink = ({ mode }: Stat): boolean => (mode & (2 ** 27)) !== 0
/** Whether an entry is a regular file, and not a device, a pipe or a socket. */
const isFile = ({ mode }: Stat): boolean => (mode & 0x8f28_0000) === 0

/** Receives a folder from the client in fsutil's protocol. `told` gets the number of bytes so far. */
export const receiveFiles = (
  client: GrpcClient,
  { name, paths = [], excluded = [] }: Wanted,
  told: (bytes: number) => void,
): Effect.Effect<Folder, GrpcFailure> =>
  Effect.suspend(() => {
    const entries = new Map<string, Entry>()
    const pending = new Map<number, Arrival>()
    let count = 0
    let bytes = 0
    let hasAll = false
    const headers = {
      "dir-name": name,
      ...(paths.length > 0 && { followpaths: [...paths] }),
      ...(excluded.length > 0 && { "exclude-patterns": [...excluded] }),
    }
    const add = (stat: Stat): boolean => {
      const parts = partsOf(bytesOf(stat.path))
      if (parts.length === 0 || parts.includes("..")) throw new Error(`invalid path ${JSON.stringify(stat.path)}`)
      const path = `/${parts.join("/")}`
      const given = { mode: stat.mode & 0o777, uid: stat.uid, gid: stat.gid, time: Math.floor(stat.modified / 1e6) }
      if (isFolder(stat)) entries.set(path, folder(given))
      else if (isLink(stat)) entries.set(path, symlink(bytesOf(stat.target), given))
      else if (isFile(stat)) {
        // A file with a target is a hard link to one that came before.
        const same = stat.target === "" ? undefined : entries.get(`/${partsOf(bytesOf(stat.target)).join("/")}`)
        entries.set(path, same ?? file("", given))
        if (same === undefined && stat.size > 0) pending.set(count, { path, pieces: [], chunks: [] })
        return same === undefined && stat.size > 0
      }
      return false
    }
    return client
      .stream("/moby.filesync.v1.FileSync/DiffCopy", headers, (message, call) => {
        const { type, stat, id, data } = decode(Packet, message)
        bytes += message.length
        if (bytes > limits.uploadBytes || count > files_max) throw new Error("the build context is too large")
        told(bytes)
        if (type === 4) throw new Error(`error from sender: ${Buffer.from(data).toString()}`)
        if (type === 0 && stat === undefined) hasAll = true
        else if (type === 0 && stat) {
          if (add(stat)) call.send(encode(Packet, { type: 1, id: count }))
          count++
        } else if (type === 2) {
          const one = pending.get(id)
          if (one === undefined) throw new Error(`invalid file request ${id}`)
          one.chunks.push(data)
          if (data.length === 0 || lengthOf(one.chunks) >= copied_min)
            one.pieces.push(Buffer.concat(one.chunks.splice(0)).toString("latin1"))
          if (data.length === 0) {
            const before = entries.get(one.path)
            if (before?.type === "file") entries.set(one.path, joinedFile(one.pieces, before))
            pending.delete(id)
          }
        } else if (type === 3) {
          call.end()
          return
        }
        if (hasAll && pending.size === 0) call.send(encode(Packet, { type: 3 }))
      })
      .pipe(Effect.flatMap(() => inTurns(merging([entries]))))
  })
