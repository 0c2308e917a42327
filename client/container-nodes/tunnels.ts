/*
 * Connections into the nodes. They all pass through an exec on their node, so a node publishes no port and mounts no
 * folder of the host, and only those who may use the outer engine can reach it. That also works where the engine is in a
 * virtual machine, and while the node's network is closed or cut.
 */

import { once } from "node:events"
import { chmodSync, rmSync } from "node:fs"
import { type ClientHttp2Session, connect } from "node:http2"
import { createServer, type Server } from "node:net"
import { Duplex, Readable } from "node:stream"
import { apiError } from "../../core/errors.ts"
import { shellWord } from "../../core/shell-word.ts"
import { messageOf } from "../../core/thrown.ts"
import { writeRawError } from "../../nodes/daemon/api/proxy/write-error.ts"
import { joinStreams } from "../../nodes/transport/join-streams.ts"
import * as api from "../api/index.ts"
import { daemonSocket } from "../connection/local-daemon.ts"
import { at } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { frames } from "../stream.ts"
import type { ContainerMachines } from "./machines.ts"
import { nodeProgram } from "./scripts.ts"
import { Tunnel } from "./tunnel.ts"
import { tunnelOptions, tunnelWindow_bytes } from "./tunnel-options.ts"

export class Tunnels {
  readonly #machines: ContainerMachines
  readonly #tunnels = new Map<string, Tunnel>()
  readonly #servers: Array<Server> = []

  constructor(machines: ContainerMachines) {
    this.#machines = machines
  }

  /** Opens a connection to `target`: a port on the node's loopback address, or the path of a socket. */
  dial(node: string, target: number | string): Promise<Duplex> {
    const known = this.#tunnels.get(node)
    const tunnel = known && !known.isSpent ? known : new Tunnel(node, this.#open(node))
    this.#tunnels.set(node, tunnel)
    return tunnel.dial(target)
  }

  /** Offers a node's API at a socket that only this user can open. */
  async serveApi(node: string, path: string, alternative?: () => Promise<string | undefined>): Promise<void> {
    const server = createServer({ allowHalfOpen: true }, (client) => {
      client.on("error", () => client.destroy())
      this.dial(node, daemonSocket).then(
        (stream) => (client.destroyed ? stream.destroy() : joinStreams(client, stream)),
        async (error: unknown) => {
          const other = await alternative?.()
          writeRawError(client.resume(), apiError(503, `${messageOf(error)}${other ? `, or use ${other}` : ""}`))
        },
      )
    })
    this.#servers.push(server)
    await listenPrivately(server, path)
  }

  /** Stops serving the APIs. The tunnels themselves end with their nodes. */
  close(): void {
    for (const server of this.#servers) server.close()
  }

  async #open(node: string): Promise<ClientHttp2Session> {
    const { engine } = this.#machines
    const { id, isRunning } = await this.#machines.find(node)
    if (!isRunning) throw new CliError(`${node} is down. Start it with 'drydock machine start ${shellWord(node)}'`)

    const Cmd = [nodeProgram, "/opt/drydock/dist/client/container-nodes/tunnel-main.js"]
    const { Id } = await api.createExec(engine, id, { body: { Cmd, AttachStdin: true, AttachStdout: true } })
    const exec = await engine.hijack(at("exec", Id, "/start"), { body: {} })
    const readable = Readable.from(outputOf(exec), { objectMode: false })
    const createConnection = (): Duplex => Duplex.from({ readable, writable: exec })
    const session = connect("http://node", { ...tunnelOptions, createConnection })
    session.on("connect", () => session.setLocalWindowSize(tunnelWindow_bytes))
    exec.on("close", () => session.destroy(new Error(`the connection to ${node} was lost`)))
    return session
  }
}

async function* outputOf(exec: Duplex): AsyncGenerator<Buffer> {
  for await (const { data } of frames(exec)) yield data
}

export async function listenPrivately(server: Server, path: string): Promise<void> {
  rmSync(path, { force: true })
  await once(server.listen(path), "listening")
  chmodSync(path, 0o600)
}
