import * as Effect from "effect/Effect"
import { familiarName, fullName } from "../../../../core/image-name.ts"
import { encodeAuth } from "../../../../core/registry-auth.ts"
import { imageReferenceError } from "../../../../nodes/manager/controlapi/image-reference.ts"
import { walk } from "../../files/file-system.ts"
import { archivePieces } from "../../files/layer-archive.ts"
import type { BuildFailure } from "../build/build.ts"
import type { Instruction } from "../build/instruction.ts"
import { expand } from "../build/words.ts"
import { askImages, sendArchive } from "../image-request.ts"
import { isOwnPlatform } from "../platform.ts"
import { clientPullError } from "../registry.ts"
import type { Base, Solve } from "./build.ts"
import { loadIgnored, receive } from "./client-files.ts"
import { CredentialsRequest, CredentialsResponse } from "./messages.ts"
import { failureAt, platforms } from "./plan.ts"
import { decode, encode } from "./protobuf.ts"

/** Finds the image that an instruction names. A missing one is pulled, but only into the build cache. */
export const loadBase = (build: Solve, at: Instruction, named: string): Effect.Effect<Base, BuildFailure> => {
  const found = build.bases.get(named)
  if (found) return Effect.succeed(found)
  return Effect.tap(lookUp(build, at, named), (base) => Effect.sync(() => build.bases.set(named, base)))
}

const lookUp = (build: Solve, at: Instruction, named: string): Effect.Effect<Base, BuildFailure> =>
  Effect.gen(function* () {
    const { engine, progress } = build
    const replaced = build.attributes.get(`context:${named}`)
    if (replaced?.startsWith("local:")) return yield* loadFolder(build, replaced.slice(6))
    const given = replaced?.replace(/^docker-image:\/\//, "") ?? named
    if (given === "") return yield* Effect.fail(failureAt(at, `base name (${at.text}) should not be blank`))
    const invalid = imageReferenceError(given)
    if (invalid)
      return yield* Effect.fail(failureAt(at, `failed to parse stage name ${JSON.stringify(given)}: ${invalid}`))
    const familiar = familiarName(given)
    const name = fullName(familiar)
    const vertex = progress.begin(`[internal] load metadata for ${name}`)
    const fail = (why: string) => {
      vertex.end(why)
      return Effect.fail(failureAt(at, `${given}: failed to resolve source metadata for ${name}: ${why}`))
    }
    const platform = expand(at.flags.get("platform") ?? build.attributes.get("platform") ?? "", new Map(platforms))
    if (!isOwnPlatform(platform)) return yield* fail("no match for platform in manifest: not found")
    const created_by = `pulled ${name}`
    const here =
      engine.image(given) ?? engine.buildCache().findLast((one) => one.File.history?.at(-1)?.created_by === created_by)
    if (here) {
      vertex.end()
      return { name, image: here }
    }
    const isPrivate = engine.pullError(given)?.endsWith("no basic auth credentials")
    const auth = isPrivate ? yield* credentials(build, name.replace(/\/.*/, "")) : undefined
    const refused = clientPullError(engine, given, auth)
    if (refused !== undefined) return yield* fail(reasonOf(name, refused))
    yield* engine.request({ op: "pull", image: given, ...(auth && { auth }) })
    const pulled = engine.image(given)
    if (pulled === undefined) return yield* Effect.fail(failureAt(at, `${name}: not found`))
    const { id = "" } = yield* askImages(engine, {
      op: "make-image",
      parent: pulled.Id,
      settings: pulled.Settings,
      step: { created_by, comment: `pulled from ${name}` },
      isCache: true,
    })
    yield* askImages(engine, { op: "remove-image", id: pulled.Id, reference: familiar })
    vertex.end()
    return { name, image: engine.image(id) ?? pulled }
  })

/** Asks the client for its login to a registry, and returns it as in X-Registry-Auth. */
const credentials = ({ client }: Solve, host: string): Effect.Effect<string | undefined> =>
  client.call("/moby.filesync.v1.Auth/Credentials", encode(CredentialsRequest, { host })).pipe(
    Effect.map((answer) => {
      const { username, secret: password } = decode(CredentialsResponse, answer)
      return username && encodeAuth({ username, password })
    }),
    Effect.orElseSucceed(() => undefined),
  )

/** `--build-context NAME=FOLDER`: a folder of the client's that stands for an image. */
const loadFolder = (build: Solve, name: string): Effect.Effect<Base, BuildFailure> =>
  Effect.gen(function* () {
    const { engine } = build
    const excluded = yield* loadIgnored(build, `context ${name}`, name)
    const root = yield* receive(build, `[context ${name}] load from client`, name, { name, excluded })
    const { id = "" } = yield* askImages(engine, {
      op: "make-image",
      settings: {},
      step: { created_by: `local ${name}`, comment: `local source for ${name}` },
      layer: yield* sendArchive(engine, archivePieces(walk(root))),
      isCache: true,
    })
    return { name, image: engine.image(id) ?? (yield* Effect.fail({ message: "the engine is down" })) }
  })

/** A registry's refusal, in BuildKit's words. */
function reasonOf(name: string, refused: string): string {
  if (/manifest unknown/.test(refused)) return `${name}: not found`
  const [, url] = /^Head "([^"]*)": (no basic auth credentials|unauthorized)/.exec(refused) ?? []
  if (url) return `unexpected status from HEAD request to ${url}: 401 Unauthorized`
  return /pull access denied/.test(refused)
    ? "pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed"
    : refused
}
