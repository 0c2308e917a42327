// Reads single layers from the classic image store, which hands them out only to a registry. It pushes an image's top
// layers first, and those are the ones that change. So the push is cancelled once they are here, before the engine has
// compressed the base.
import { randomUUID } from "node:crypto"
import { once } from "node:events"
import { createServer, type IncomingMessage, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import { gunzipStream } from "../../core/platform/zlib.ts"
import { reporting } from "../../core/unexpected.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { progressOf } from "../stream.ts"
import type { LayerSink } from "./source.ts"

/** Makes an engine on this host push an image to this process, until no layer is missing. The image must have a tag. */
export async function readPushedLayers(
  engine: Engine,
  { Id, RootFS }: api.InspectedImage,
  sink: LayerSink,
  signal: AbortSignal,
): Promise<void> {
  // Other users of this host can reach the port, but cannot guess the name.
  const repository = `drydock-${randomUUID()}`
  const ended = new AbortController()
  const requests: Array<Promise<void>> = []
  const isComplete = (): boolean => !RootFS?.Layers?.some(sink.lacks)
  const receive = async (upload: IncomingMessage): Promise<void> => {
    await sink.add({ type: "layer", content: gunzipStream(upload) })
    if (isComplete()) ended.abort()
  }
  const respond = registryFor(repository, receive)
  const server = createServer({ requestTimeout: 0 }, (request, response) => {
    requests.push(respond(request, response).catch((error: unknown) => ended.abort(error)))
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  const name = `127.0.0.1:${(server.address() as AddressInfo).port}/${repository}`

  try {
    await engine.post(api.imagePath(Id, "/tag"), { query: { repo: name, tag: "latest" } })
    const pushing = engine.stream(api.imagePath(name, "/push"), {
      method: "POST",
      query: { tag: "latest" },
      headers: { "X-Registry-Auth": btoa("{}") },
      signal: AbortSignal.any([signal, ended.signal]),
    })
    for await (const _ of progressOf(pushing));
    if (!isComplete()) ended.signal.throwIfAborted()
  } finally {
    ended.abort()
    await api.removeImage(engine, name).catch(reporting("cannot remove a temporary tag", 404))
    server.close().closeAllConnections()
    await Promise.all(requests)
  }
}

/** A request handler for the uploads of the distribution API, as a registry that stores nothing. */
function registryFor(
  repository: string,
  receive: (upload: IncomingMessage) => Promise<void>,
): (request: IncomingMessage, response: ServerResponse) => Promise<void> {
  const blobs = `/v2/${repository}/blobs/`
  /**
   * The blobs received. The engine asks for each after its upload. Sizes would matter only for the manifest, which
   * never comes.
   */
  const received = new Set<string>()

  return async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://registry")
    if (pathname === "/v2/" || received.has(pathname)) response.writeHead(200, { "Content-Length": 0 })
    else if (!pathname.startsWith(`${blobs}uploads/`)) response.writeHead(404)
    else if (request.method === "PUT") {
      received.add(blobs + searchParams.get("digest"))
      response.writeHead(201)
    } else {
      if (request.method === "PATCH") await receive(request)
      response.writeHead(202, { Location: `${blobs}uploads/layer`, "Docker-Upload-UUID": "layer", Range: "0-0" })
    }
    response.end()
  }
}
