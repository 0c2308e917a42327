import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import { apiError } from "../../../core/errors.ts"
import { progress } from "../../../nodes/api/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/route.ts"
import { sha256 } from "../engine/image.ts"
import { familiarName } from "../engine/image-name.ts"
import { findImage } from "./find.ts"
import { packImages, unpackImages } from "./image-archive.ts"
import { askImages } from "./image-request.ts"
import type { LocalEngine } from "./local-engine.ts"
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
      // One that is named by its ID has no name in the archive.
      const reference = image.References.find((one) => one === familiarName(name))
      return { image, references: reference ? [reference] : [] }
    }),
  )
  return HttpServerResponse.uint8Array(packImages(engine, images), { contentType: "application/x-tar" })
})

const load = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const lines = yield* Effect.catch(loadImages(engine, yield* uploadOf(call)), ({ message }) =>
    Effect.succeed([{ errorDetail: { message }, error: message }]),
  )
  return progress(lines)
})

const loadImages = (engine: LocalEngine, archive: Uint8Array) =>
  Effect.gen(function* () {
    const lines: Array<object> = []
    for (const { names, content } of yield* unpackImages(archive)) {
      const { description, layers } = yield* content
      const { id } = yield* askImages(engine, {
        op: "load-image",
        description,
        layers: layers.map((layer) => (engine.hasLayer(sha256(layer)) ? null : layer.toString("base64"))),
        references: names,
      })
      if (names.length === 0) lines.push({ stream: `Loaded image ID: ${id}\n` })
      for (const name of names) lines.push({ stream: `Loaded image: ${name}\n` })
    }
    return lines
  })
