import * as Effect from "effect/Effect"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { type Entry, file, folder } from "../../../../core/files/entry.ts"
import { dataParts } from "../../../../core/files/large-file.ts"
import { gzipSync } from "../../../../core/platform/zlib.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { each } from "../../../../core/work.ts"
import { programHeader } from "../../files/image-files.ts"
import { treeOf } from "../../files/layer-archive.ts"
import { groupId, userOf } from "../../files/users.ts"
import { parseUrl } from "../../http/url.ts"
import { contentsOf } from "../../images/contents.ts"
import { downloadNote } from "../../images/downloads.ts"
import { inflate } from "../inflate.ts"
import { inTurns } from "../turns.ts"
import { baseImage } from "./base-image.ts"
import type { Build, BuildFailure, StageState } from "./build.ts"
import { type Copied, copyInto, filesIn, findSources, type Source } from "./copy.ts"
import type { Instruction } from "./instruction.ts"
import { expand, splitWords, type Variables } from "./words.ts"

/** Carries out a COPY or ADD, and returns what it adds to the stage's image. */
export const copyStep = (
  build: Build,
  stages: ReadonlyArray<StageState>,
  state: StageState,
  { name, text, json, flags, documents }: Instruction,
  variables: Variables,
): Effect.Effect<Pick<Copied, "layer"> & { readonly digest: string; readonly destination: string }, BuildFailure> =>
  Effect.gen(function* () {
    const words = (json ?? splitWords(text)).map((word) => expand(word, variables))
    const paths = words.slice(0, -1).filter((word) => !word.startsWith("<<"))
    const destination = words.at(-1) ?? ""
    const from = flags.get("from")
    const origin = from === undefined ? undefined : yield* originOf(build, stages, expand(from, variables))
    const sources: Array<Source> = documents.map((document) => ({
      name: bytesOf(document.name),
      entry: file(bytesOf(document.expands ? expand(document.text, variables, true) : document.text)),
    }))
    for (const path of paths) {
      if (name === "ADD" && /^(https?:\/\/|git[:@])/.test(path)) {
        sources.push(yield* downloaded(path))
        continue
      }
      const found = findSources(origin?.files ?? build.context, path, flags.has("parents"))
      if (found.length > 0) sources.push(...(name === "ADD" ? yield* Effect.forEach(found, unpacked) : found))
      else if (origin?.runs) sources.push(productOf(path))
      else if (!/[*?[]/.test(path))
        return yield* Effect.fail({ message: notFound(name, path, from !== undefined), missing: path })
    }
    if (sources.length > 1 && !/(^|\/)\.?$/.test(destination)) {
      const message = `When using ${name} with more than one source file, the destination must be a directory and end with a /`
      return yield* Effect.fail({ message })
    }
    const copied = yield* inTurns(
      copyInto({
        sources,
        destination,
        directory: state.settings.WorkingDir || "/",
        target: build.engine.imageFiles(state.id),
        owner: flags.has("chown") ? ownerIn(build, state.id, expand(flags.get("chown") ?? "", variables)) : undefined,
        mode: flags.get("chmod"),
        keepsOwner: origin !== undefined,
        parents: flags.has("parents"),
      }),
    )
    return typeof copied === "string"
      ? yield* Effect.fail({ message: copied })
      : { layer: copied.layer, digest: copied.digest, destination }
  })

/** The owner for `--chown`. If the image's users are unknown, a user gets the same ID as in its containers. */
function ownerIn({ engine, takesUnknownOwners }: Build, id: string, owner: string): string {
  const files = filesIn(engine.imageFiles(id))
  if (userOf(files, owner)) return owner
  if (contentsOf(engine.image(id)?.Base ?? "").mayHaveUsers(false)) return "1000:1000"
  const [user = "", group = user] = owner.split(":")
  return takesUnknownOwners && files.find("/etc/passwd")
    ? `${userOf(files, user)?.uid ?? 0}:${groupId(files, group) ?? 0}`
    : owner
}

const notFound = (name: string, path: string, isStage: boolean): string => {
  const bare = path.replace(/^\/+/, "")
  return isStage
    ? `${name} failed: stat ${path}: file does not exist`
    : `${name} failed: file not found in build context or excluded by .dockerignore: stat ${bare}: file does not exist`
}

const originOf = (build: Build, stages: ReadonlyArray<StageState>, from: string) =>
  Effect.gen(function* () {
    const stage =
      stages.find(({ name }) => name === from.toLowerCase()) ?? stages[/^\d+$/.test(from) ? Number(from) : -1]
    const id = stage?.id ?? (yield* baseImage(build, stages, from)).Id
    return { files: build.engine.imageFiles(id), runs: stage?.runs === true }
  })

/** Unpacks a source of ADD if it is a tar archive, plain or gzipped. Its content decides, or else the suffix ".tar". */
const unpacked = (source: Source): Effect.Effect<Source> =>
  Effect.gen(function* () {
    const { name, entry } = source
    const [start = ""] = entry.type === "file" ? dataParts(entry, 512) : []
    if (
      entry.type !== "file" ||
      !(start.startsWith("\x1f\x8b") || start.startsWith("ustar", 257) || name.endsWith(".tar"))
    )
      return source
    const pieces: Array<Buffer> = []
    yield* inTurns(each(dataParts(entry), (part) => pieces.push(Buffer.from(part, "latin1"))))
    const archive = yield* Effect.option(inflate(pieces))
    if (archive._tag === "None" || archive.value.length % 512 !== 0) return source
    const files = yield* inTurns(treeOf(archive.value))
    return files.entries.size > 0 ? { name, entry: files } : source
  })

/**
 * A made-up download for ADD. Nothing leaves the simulation: every public host has every file, and every repository is
 * empty.
 */
function downloaded(address: string): Effect.Effect<Source, BuildFailure> {
  if (/^git|\.git(#|$)/.test(address)) return Effect.succeed({ name: "", entry: folder() })
  const { host, path } = parseUrl(address)
  if (!host.includes(".") || /^no-?such|\.(invalid|test|local)$/.test(host))
    return Effect.fail({
      message: `ADD failed: Get ${JSON.stringify(address)}: dial tcp: lookup ${host}: no such host`,
    })
  const name = bytesOf(path.replace(/\?.*/, "").replace(/^.*\/\.*/, "")) || "__unnamed__"
  const note = bytesOf(`${downloadNote} This stands for ${address}\n`)
  const archive = pack([["README", file(note)]])
  const data = /\.t(ar\.)?gz$/.test(name) ? Buffer.from(gzipSync(archive)) : name.endsWith(".tar") ? archive : undefined
  // A name without an extension is a program's, such as tini.
  return Effect.succeed({
    name,
    entry: file(data?.toString("latin1") ?? (/^[^.A-Z_]+$/.test(name) ? programHeader : note), { mode: 0o600 }),
  })
}

const placeholder = file("<h1>Your site</h1>\n<p>The tool that builds it is not simulated.</p>\n")

/** Matches the paths of build results that are usually folders. */
const folders =
  /(^|\/)(dist|build|public|out|target|node_modules|site-packages|lib|vendor|venv|\.venv|\.next|static|html|www)\/?$|\/$/

/** A stand-in program or folder for what a later stage copies from a compiler's output. Compilers are not simulated. */
function productOf(path: string): Source {
  const name = bytesOf(path.replace(/\/+$/, "").replace(/^.*\//, ""))
  const entry: Entry = /(^|\/)(dist|build|public|out|html|www|browser)\/?$/.test(path)
    ? folder({}, new Map([["index.html", placeholder]]))
    : folders.test(path)
      ? folder()
      : file(programHeader, { mode: 0o755 })
  return { name, entry }
}
