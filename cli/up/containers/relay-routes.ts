// The relay's own API. Its routes for machines are those of a simulation, so that the same commands and keys use both.

import type { RequestListener } from "node:http"
import { setTimeout as sleep } from "node:timers/promises"
import * as api from "../../../client/api/index.ts"
import { type ContainerMachines, UnknownMachine } from "../../../client/container-nodes/machines.ts"
import { CliError } from "../../../client/errors.ts"
import { apiError } from "../../../core/errors.ts"
import { nodeName } from "../../../core/model/node.ts"
import { messageOf } from "../../../core/thrown.ts"
import { jsonOr } from "../../../core/unexpected.ts"
import { objectAt } from "../../../nodes/api/http/json.ts"
import { readBody } from "../../../nodes/daemon/api/proxy/read-body.ts"
import { writeError } from "../../../nodes/daemon/api/proxy/write-error.ts"
import type { HostOutages } from "../../../nodes/protocol/status.ts"
import type { StateFolder } from "../state.ts"
import { waitingFor } from "./boot.ts"
import { askAnyManager, type LoopbackPorts } from "./ports.ts"
import type { ContainerState } from "./state.ts"

interface Relay {
  readonly folder: StateFolder
  readonly state: ContainerState
  readonly machines: ContainerMachines
  readonly ports: LoopbackPorts
}

const bodyBytes_max = 4096

export const relayRoutes =
  (relay: Relay): RequestListener =>
  (request, response) =>
    readBody(request, response, bodyBytes_max, (body) => {
      const route = `${request.method} ${request.url?.split("?")[0]}`
      if (route === "DELETE /drydock/relay") return void response.end(() => process.exit())
      answer(relay, route, objectAt(jsonOr(body.toString()))).then(
        (result) =>
          response.writeHead(result ? 200 : 204, { "Content-Type": "application/json" }).end(JSON.stringify(result)),
        (error: unknown) =>
          writeError(response, apiError(error instanceof UnknownMachine ? 404 : 500, messageOf(error))),
      )
    })

async function answer(
  relay: Relay,
  route: string,
  { A, B, Detach }: Readonly<Record<string, unknown>>,
): Promise<unknown> {
  const { machines, ports } = relay
  const [, name = "", verb] = /^POST \/drydock\/machines\/([^/]+)\/(\w+)$/.exec(route) ?? []
  if (verb === "start" && !Detach) return startAndWait(relay, decodeURIComponent(name))
  if (verb === "crash" || verb === "stop" || verb === "start") return machines[verb](decodeURIComponent(name))
  switch (route) {
    case "GET /_ping":
      return "OK"
    case "GET /drydock/machines":
      return listMachines(relay)
    case "GET /drydock/relay/outages":
      return outagesOf(machines)
    case "GET /drydock/relay/local-ports":
      return ports.update()
    case "POST /drydock/network/cut":
      return machines.cut(String(A), B === undefined ? undefined : String(B))
    case "POST /drydock/network/heal":
      return machines.heal()
    default:
      throw new CliError("nodes in containers can only be listed, crashed, stopped, started, cut off and healed")
  }
}

async function startAndWait({ folder, machines }: Relay, name: string): Promise<void> {
  await machines.start(name)
  await waitingFor({ now: Date.now, sleep }, folder, machines)(name, "start", api.listVolumes)
}

async function outagesOf(machines: ContainerMachines): Promise<HostOutages> {
  const all = await machines.list()
  return {
    down: all.flatMap(({ name, isRunning }) => (isRunning ? [] : name)),
    isolated: all.flatMap(({ name }) => (machines.isIsolated(name, all) ? name : [])),
  }
}

async function listMachines({ folder, state, machines }: Relay): Promise<ReadonlyArray<api.Machine>> {
  const all = await machines.list()
  const nodes = await askAnyManager(folder, all, api.listNodes)
  return all.map(({ name, address, isRunning }) => {
    const node = nodes?.find((node) => nodeName(node) === name)
    return {
      Name: name,
      Role: node?.Spec.Role ?? state.machines.find((machine) => machine.name === name)?.role ?? "",
      State: isRunning ? "running" : "crashed",
      Leader: isRunning && node?.ManagerStatus?.Leader === true,
      Address: address,
      Host: folder.host(name),
    }
  })
}
