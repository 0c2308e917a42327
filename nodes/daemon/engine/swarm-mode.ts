import { readFileSync } from "node:fs"
import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"
import { listAt, objectAt } from "../../api/http/json.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import { isInSwarmMode } from "../../engine/docker/describe.ts"
import { type Addressing, type AddressUsage, freeAddressing } from "../../network/free-addressing.ts"
import { readRoutes } from "../../network/host/routes.ts"
import { callEngine } from "./engine-client.ts"

export const swarmModeWarning =
  "the engine's own swarm mode is active: its services are not listed here. 'drydock migrate' moves them to Drydock"

/** The engine's /info; empty if it does not respond. */
export const engineInfo = (engine: UnixAddress): Effect.Effect<unknown> => askEngine(engine, "/info")

const askEngine = (engine: UnixAddress, path: string): Effect.Effect<unknown> =>
  Effect.timeout(callEngine(engine, { path }), "10 seconds").pipe(
    orReport("cannot ask the engine", 503, "TimeoutError"),
    Effect.map((answer) => answer ?? {}),
  )

/**
 * Ports and an address pool that do not collide with the engine's own swarm. Undefined if the engine is not in swarm
 * mode.
 */
export const addressingBeside = (engine: UnixAddress): Effect.Effect<Addressing | undefined> =>
  Effect.flatMap(engineInfo(engine), (info) =>
    isInSwarmMode(info)
      ? Effect.map(addressUsage(engine, info), (used) => freeAddressing([used]))
      : Effect.succeed(undefined),
  )

/** An address pool that the host has no route to. Docker's default, 10.0.0.0/8, begins where clouds put their hosts. */
export const freePool = (engine: UnixAddress): Effect.Effect<string | undefined> =>
  Effect.map(addressUsage(engine, {}), (used) => freeAddressing([used]).pool)

export const addressUsage = (engine: UnixAddress, info: unknown): Effect.Effect<AddressUsage> =>
  Effect.map(askEngine(engine, "/networks"), (networks) => {
    const configs = (Array.isArray(networks) ? networks : []).flatMap((one) => listAt(objectAt(one, "IPAM"), "Config"))
    const { DataPathPort } = objectAt(info, "Swarm", "Cluster")
    return {
      tcpPorts: boundPorts("tcp"),
      udpPorts: [...boundPorts("udp"), ...(typeof DataPathPort === "number" ? [DataPathPort] : [])],
      subnets: [...readRoutes().map(({ subnet }) => subnet), ...configs.map((one) => String(objectAt(one).Subnet))],
    }
  })

const listening = "0A"

const boundPorts = (protocol: "tcp" | "udp"): ReadonlyArray<number> =>
  [...kernelTable(protocol), ...kernelTable(`${protocol}6`)]
    .filter(([, , , state]) => protocol === "udp" || state === listening)
    .map(([, local = ""]) => Number.parseInt(local.slice(-4), 16))

function kernelTable(name: string): ReadonlyArray<ReadonlyArray<string>> {
  try {
    const [, ...rows] = readFileSync(`/proc/net/${name}`, "utf8").trim().split("\n")
    return rows.map((row) => row.trim().split(/\s+/))
  } catch (error) {
    // The kernel lacks IPv6, or is not Linux.
    reportUnless("cannot list the host's sockets", error, ...unreadable)
    return []
  }
}
