// Ships an engine's image "web", and prints the result with the number of exports. It is a program, so that it can run in
// the engine's network namespace. Arguments: the sockets of the engine and a manager, a name, and a path to refuse.

import { httpEngine } from "../client/connection/http.ts"
import type { Engine } from "../client/engine-client.ts"
import { ResponseError } from "../client/errors.ts"
import { shipImage } from "../client/shipping/ship.ts"

const [engineSocket, managerSocket, name = "", refusedPath] = process.argv.slice(2)
const engine = httpEngine(`unix://${engineSocket}`, "test")
const manager = httpEngine(`unix://${managerSocket}`, "test")

let saves = 0
const watched: Engine = {
  ...engine,
  stream: (path, options) => {
    if (path.endsWith("/get")) saves++
    return engine.stream(path, options)
  },
  hijack: (path, options) =>
    path === refusedPath ? Promise.reject(new ResponseError(403, "forbidden")) : engine.hijack(path, options),
}
const shipped = await shipImage(watched, "web", { manager, stack: "shop", name, isLocal: true, usesThreads: true })
console.log(JSON.stringify({ ...shipped, exports: saves }))
