import { createServer } from "node:http"
import * as api from "../../../client/api/index.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { relaySocket } from "../../../client/container-nodes/relay-client.ts"
import { listenPrivately } from "../../../client/container-nodes/tunnels.ts"
import { type Forwarding, forwardPort } from "../../../client/tasks/forward.ts"
import { apiError } from "../../../core/errors.ts"
import { messageOf } from "../../../core/thrown.ts"
import { writeError } from "../../../nodes/daemon/api/proxy/write-error.ts"
import type { StateFolder } from "../state.ts"

/**
 * Opens the published TCP ports of simulated engines at free local ports, when a client asks where they are. The
 * daemons open none, because two clusters may have to share 127.0.0.1. Returns a function that closes them.
 */
export async function serveForwardedPorts(folder: StateFolder, host: string): Promise<() => void> {
  const caller = { engine: httpEngine(host, "drydock-up"), err: () => {} }
  const opened = new Map<string, Promise<Forwarding>>()

  async function localPorts(): Promise<api.LocalPorts> {
    const ports: Record<number, number> = {}
    for (const { Spec, Endpoint } of await api.listServices(caller.engine)) {
      for (const { Protocol = "tcp", PublishedPort, TargetPort = 0 } of Endpoint?.Ports ?? []) {
        if (Protocol !== "tcp" || !PublishedPort) continue
        const key = `${Spec.Name} ${TargetPort}`
        const forwarding = opened.get(key) ?? forwardPort(caller, Spec.Name, { local: 0, remote: TargetPort })
        opened.set(key, forwarding)
        ports[PublishedPort] = (await forwarding).port
      }
    }
    return ports
  }

  const server = createServer((_, response) =>
    localPorts().then(
      (ports) => response.setHeader("Content-Type", "application/json").end(JSON.stringify(ports)),
      (error: unknown) => writeError(response, apiError(500, messageOf(error))),
    ),
  )
  await listenPrivately(server, relaySocket(folder.path))
  return () => {
    server.close().closeAllConnections()
    void Promise.allSettled([...opened.values()].map(async (forwarding) => (await forwarding).close()))
  }
}
