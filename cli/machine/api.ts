import * as api from "../../client/api/index.ts"
import { at, type Engine } from "../../client/engine-client.ts"
import { CliError, isUnknownRoute, ResponseError } from "../../client/errors.ts"

export interface NewMachine {
  readonly Name: string
  readonly NanoCPUs?: number
  readonly MemoryBytes?: number
  readonly Labels?: Readonly<Record<string, string>>
}

/** Client for the endpoints that only simulated clusters and nodes in containers have. */
export const machines = (engine: Engine, host: string) => ({
  list: () => asking(host, api.listMachines(engine)),
  crash: (name: string) => asking(host, engine.post(at("drydock/machines", name, "/crash"))),
  stop: (name: string) => asking(host, engine.post(at("drydock/machines", name, "/stop"))),
  start: (name: string) => asking(host, engine.post(at("drydock/machines", name, "/start"))),
  create: (machine: NewMachine) => asking(host, api.createMachine(engine, { body: machine })),
  remove: (name: string) => asking(host, engine.delete(at("drydock/machines", name))),
  cut: (a: string, b?: string) =>
    asking(host, engine.post("/drydock/network/cut", { body: b === undefined ? { A: a } : { A: a, B: b } })),
  fail: (name: string, Fault: string, Container?: string) =>
    asking(
      host,
      engine.post(at("drydock/machines", name, "/fail"), {
        body: { Fault, ...(Container !== undefined && { Container }) },
      }),
    ),
  heal: () => asking(host, engine.post("/drydock/network/heal")),
})

/**
 * Explains the errors of a request. An engine that is not a simulation does not know the path, and other errors are the
 * simulation's own messages.
 */
async function asking<A>(host: string, answer: Promise<A>): Promise<A> {
  try {
    return await answer
  } catch (error) {
    if (isUnknownRoute(error)) {
      throw new CliError(
        `${host} is not a simulated cluster: its machines cannot be crashed or cut off. try: drydock sim, or 'kill -9' for a daemon of 'drydock up'`,
      )
    }
    throw error instanceof ResponseError
      ? new CliError(error.message.replace(/^Error response from daemon: /, ""))
      : error
  }
}
