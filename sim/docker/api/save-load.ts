import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { piecesOf } from "../../../core/files/pieces.ts"
import { familiarName } from "../../../core/image-name.ts"
import { progress } from "../../../nodes/api/http/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/http/route.ts"
import { digestOf } from "../files/layer-archive.ts"
import { download } from "./download.ts"
import { findImage } from "./find.ts"
import { packImages, unpackImages } from "./image-archive.ts"
import { askImages, sendArchive } from "./image-request.ts"
import type { LocalEngine } from "./local-engine.ts"
import { inTurns } from "./turns.ts"
import { uploadOf } from "./upload.ts"

/** `docker save` and `docker load`. */
export const saveLoadRoutes = (engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/images/get", (call) => save(engine, call.queries("names"))),
  route("GET", "/images/:name/get", (call) => save(engine, [call.param("name")])),
  route("POST", "/images/load", (call) => load(engine, call)),
]

const save = Effect.fnUntraced(function* (engine: LocalEngine, names: ReadonlyArray<string>) {
  const images = yield* Effect.forEach(names, (name) =>
    Effect.gen(function* () {
      const image = yield* Effect.mapError(findImage(engine, name), () => apiError(404, `No such image: ${name}`))
      // An image that is selected by its ID has no name in the archive.
      const reference = image.References.find((one) => one === familiarName(name))
      return { image, references: reference ? [reference] : [] }
    }),
  )
  return download(yield* inTurns(packImages(engine, images)))
})

const load = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const lines = yield* Effect.catch(loadImages(engine, yield* uploadOf(call)), ({ message }) =>
    Effect.succeed([{ errorDetail: { message }, error: message }]),
  )
  return progress(lines)
})

const sendUnknown = Effect.fnUntraced(function* (engine: LocalEngine, layer: Buffer) {
  if (engine.hasLayer(yield* inTurns(digestOf(piecesOf(layer))))) return null
  const sent = yield* sendArchive(engine, piecesOf(layer))
  return sent.archive === undefined ? sent : sent.archive
})

const loadImages = (engine: LocalEngine, archive: Uint8Array) =>
  Effect.gen(function* () {
    const lines: Array<object> = []
    for (const { names, content } of yield* unpackImages(archive)) {
      const { description, layers } = yield* content
      const { id } = yield* askImages(engine, {
        op: "load-image",
        description,
        layers: yield* Effect.forEach(layers, (layer) => sendUnknown(engine, layer)),
        references: names,
      })
      if (names.length === 0) lines.push({ stream: `Loaded image ID: ${id}\n` })
      for (const name of names) lines.push({ stream: `Loaded image: ${name}\n` })
    }
    return lines
  })
