import * as Effect from "effect/Effect"
import { unpack } from "../../../core/tar/tar.ts"
import type { Owner } from "../project-files/volume-files.ts"
import type { DockerClient } from "./client.ts"
import { type EngineError, engineError } from "./error.ts"

const table_bytes_max = 2 ** 20

/**
 * Resolves a user such as "node" or "1000:www-data" to IDs. An unknown name counts as root, which is harmless because
 * the engine refuses to start such a container.
 */
export const containerUser = Effect.fnUntraced(function* (
  docker: DockerClient,
  containerId: string,
  text: string,
): Effect.fn.Return<Owner, EngineError> {
  const [user = "", group = ""] = text.split(":")
  const isNumber = (word: string): boolean => /^\d+$/.test(word)
  if (isNumber(user) && isNumber(group)) return { uid: Number(user), gid: Number(group) }

  const accounts = yield* readTable(docker, containerId, "/etc/passwd")
  const [, , uid = user, ownGroup] = accounts.find(([name, , id]) => name === user || id === user) ?? []
  const groups = group && !isNumber(group) ? yield* readTable(docker, containerId, "/etc/group") : []
  const [, , gid = group || ownGroup] = groups.find(([name]) => name === group) ?? []
  return { uid: Number(uid) || 0, gid: Number(gid) || 0 }
})

function readTable(
  docker: DockerClient,
  containerId: string,
  path: string,
): Effect.Effect<ReadonlyArray<ReadonlyArray<string>>, EngineError> {
  const chunks: Array<Buffer> = []
  let bytes = 0
  const collect = (chunk: Buffer): void => {
    bytes += chunk.length
    if (bytes > table_bytes_max) throw new Error(`${path} of the image is larger than 1 MB`)
    chunks.push(chunk)
  }
  const parse = (): ReadonlyArray<ReadonlyArray<string>> => {
    const entry = unpack(Buffer.concat(chunks))[0]?.[1]
    return entry?.type === "file" ? entry.data.split("\n").map((line) => line.split(":")) : []
  }
  return docker.stream({ path: `/containers/${containerId}/archive`, query: { path } }, collect).pipe(
    Effect.andThen(Effect.try({ try: parse, catch: engineError })),
    Effect.catch((error) => (error.status === 404 ? Effect.succeed([]) : Effect.fail(error))),
  )
}
