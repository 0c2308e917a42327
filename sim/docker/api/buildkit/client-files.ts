import * as Effect from "effect/Effect"
import { bytesOf } from "../../../../core/files/bytes.ts"
import type { Folder } from "../../../../core/files/entry.ts"
import { limits } from "../../../../core/limits.ts"
import { treeOf } from "../../files/layer-archive.ts"
import type { BuildFailure } from "../build/build.ts"
import { filesIn } from "../build/copy.ts"
import { checkArchive } from "../check-archive.ts"
import { inflate } from "../inflate.ts"
import { inTurns } from "../turns.ts"
import type { Solve } from "./build.ts"
import { BytesMessage } from "./messages.ts"
import { decode } from "./protobuf.ts"
import { receiveFiles, type Wanted } from "./receive-files.ts"

/** Reads a folder from the client, and reports progress under a title such as "[internal] load .dockerignore". */
export const receive = (
  { progress, client }: Solve,
  title: string,
  part: string,
  wanted: Wanted,
): Effect.Effect<Folder, BuildFailure> =>
  Effect.suspend(() => {
    const vertex = progress.begin(title)
    const id = `transferring ${part}:`
    let bytes = 0
    vertex.part(id, 0, false)
    return receiveFiles(client, wanted, (count) => (bytes = count)).pipe(
      Effect.mapError(({ message }) => ({ message })),
      Effect.tap(() => Effect.sync(() => vertex.part(id, bytes, true))),
      Effect.onExit((exit) => Effect.sync(() => vertex.end(exit._tag === "Failure" ? "canceled" : ""))),
    )
  })

export function textIn(root: Folder, name: string): string | undefined {
  const found = filesIn(root).find(bytesOf(`/${name}`))
  return found?.type === "file" ? Buffer.from(found.data, "latin1").toString("utf8") : undefined
}

/** The patterns of a folder's .dockerignore. `owner` labels the progress: "internal", or "context NAME". */
export const loadIgnored = (build: Solve, owner: string, name: string) =>
  Effect.map(receive(build, `[${owner}] load .dockerignore`, name, { name, paths: [".dockerignore"] }), (root) =>
    patternsOf(textIn(root, ".dockerignore") ?? ""),
  )

/** Lines of a .dockerignore as the client wants them. */
export const patternsOf = (text: string): ReadonlyArray<string> =>
  text
    .split(/\r?\n/)
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => line.replace(/^(!?)\/+/, "$1").replace(/\/+$/, ""))

/** The URL of an archive that is piped into `docker build -`. */
const upload = /^http:\/\/buildkit-session(\/\w+)$/

/** The build context if it came as an archive, or undefined if it is a folder. */
export const uploadedContext = ({
  attributes,
  client,
  progress,
}: Solve): Effect.Effect<Folder | undefined, BuildFailure> =>
  Effect.gen(function* () {
    const context = attributes.get("context") ?? ""
    const [, path] = upload.exec(context) ?? []
    if (path === undefined) {
      if (context === "") return undefined
      return yield* Effect.fail({
        message: `simulated engines build from the client's files only, not from ${context}`,
      })
    }
    const vertex = progress.begin("[internal] load remote build context")
    const chunks: Array<Uint8Array> = []
    let length = 0
    yield* client.stream("/moby.upload.v1.Upload/Pull", { urlpath: path }, (message) => {
      const { data } = decode(BytesMessage, message)
      length += data.length
      if (length > limits.uploadBytes) throw new Error("the build context is too large")
      chunks.push(data)
    })
    const archive = yield* inflate(chunks)
    yield* checkArchive(archive)
    vertex.end()
    return yield* inTurns(treeOf(archive))
  }).pipe(Effect.mapError(({ message }) => ({ message })))
