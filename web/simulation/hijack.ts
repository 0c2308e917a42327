import { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import type { RequestOptions } from "../../client/engine-client.ts"
import { ResponseError } from "../../client/errors.ts"
import { locateTask } from "../../nodes/api/drydock/task-exec.ts"
import { objectAt } from "../../nodes/api/http/json.ts"
import { containerAttachment, converse, execAttachment } from "../../sim/docker/api/attachment.ts"
import type { SimulatedGateway } from "../../sim/docker/api/local-engine.ts"
import { connectToTask } from "../../sim/docker/api/task-exec.ts"

/** Opens the stream of an attach or an exec without a socket, as `Engine.hijack` does with one. */
export async function hijack(gateway: SimulatedGateway, path: string, options: RequestOptions = {}): Promise<Duplex> {
  const serve = await Effect.runPromise(
    Effect.mapError(accept(gateway, path, options), ({ status, message }) => new ResponseError(status, message)),
  )
  const client: Duplex = socketTo(() => server)
  const server: Duplex = socketTo(() => client)
  const session = Effect.runFork(
    Effect.mapError(serve(server), ({ status, message }) => client.destroy(new ResponseError(status, message))),
  )
  client.on("error", () => {}).once("close", () => session.interruptUnsafe())
  return client
}

const accept = Effect.fnUntraced(function* (gateway: SimulatedGateway, path: string, { query, body }: RequestOptions) {
  const { engine } = gateway
  const [kind, name = ""] = path.split("/").slice(-3).map(decodeURIComponent)
  if (kind === "tasks") return yield* connectToTask(gateway, yield* locateTask(gateway, name))
  const attachment = yield* kind === "exec"
    ? execAttachment(engine, name, objectAt(body))
    : containerAttachment(engine, name, (key) => query?.[key]?.toString())
  return (socket: Duplex) => converse(engine, attachment, socket)
})

/** One end of a connection in memory. */
const socketTo = (peer: () => Duplex): Duplex =>
  new Duplex({
    read() {},
    write(chunk, _, done) {
      peer().push(chunk)
      done()
    },
    final(done) {
      peer().push(null)
      done()
    },
  })
