import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { WebSocket, WebSocketServer } from "ws"
import type { RaftStatus } from "../../../../../raft/index.ts"
import type { CallOutcome } from "../../../../../raft/machine/client.ts"
import type { Call } from "../../../../../raft/machine/perform.ts"
import {
  connect,
  MachineError,
  type MachineServer,
  type Members,
  NotAppliedError,
  OutcomeUnknownError,
  type SessionLimits,
} from "../../../../../raft/serve/index.ts"
import { Group } from "../../../../../sim/state-machine/group.ts"
import { reservePorts } from "../../../../support/ports.ts"
import { counter } from "../../../machine/counter.ts"
import { serveWhenFree } from "./serve-when-free.ts"

export interface TestClient {
  /** Resolves to the value, or to "throws MESSAGE", "not applied" or "unknown". */
  call(call: Call, timeout_ms?: number): Promise<unknown>
  /** The next results that are lost on their way. */
  losses: number
}

/** A group of counters. */
export interface World {
  connect(first?: number): Promise<TestClient>
  stop(id: number): Promise<void>
  start(id: number): Promise<void>
  status(id: number): RaftStatus | undefined
  wait(span_ms: number): Promise<void>
  close(): Promise<void>
}

export type CreateWorld = (size: number, sessions?: Partial<SessionLimits>) => Promise<World>

const patient_ms = 30_000

export const simulatedWorld: CreateWorld = async (members, sessions) => {
  const group = new Group(counter, { seed: 1, members, sessions })
  let isOpen = true
  // Time passes in small steps, between which the test's promises go on.
  const pass = (): void => {
    group.queue.runFor(5)
    if (isOpen) setImmediate(pass)
  }
  pass()
  const unwrap = (outcome: CallOutcome): unknown => {
    if (outcome.type !== "result") return outcome.type
    return outcome.result.ok ? outcome.result.value : `throws ${outcome.result.message}`
  }
  return {
    async connect(first = 1) {
      const link = group.connect(first)
      const call: TestClient["call"] = (what, timeout_ms = patient_ms) =>
        new Promise<CallOutcome>((resolve) => link.client.call(what, timeout_ms, resolve)).then(unwrap)
      return Object.assign(link, { call })
    },
    stop: async (id) => group.host(id).crash(),
    start: async (id) => group.host(id).start(),
    status: (id) => group.host(id).driver?.status(),
    wait: (span_ms) => new Promise((resolve) => group.queue.after(span_ms, resolve)),
    async close() {
      isOpen = false
    },
  }
}

export async function freeMembers(size: number, scheme = "ws"): Promise<Members> {
  const port = await reservePorts()
  return Object.fromEntries(Array.from({ length: size }, (_, at) => [at + 1, `${scheme}://127.0.0.1:${port + at}`]))
}

/** Passes a client's messages on, and loses results. */
async function lossyProxy(address: string, client: Pick<TestClient, "losses">): Promise<WebSocketServer> {
  const proxy = new WebSocketServer({ host: "127.0.0.1", port: 0 })
  proxy.on("connection", (near, { url }) => {
    const far = new WebSocket(`${address}${url}`)
    near.pause()
    near.on("message", (data) => far.send(String(data), () => {})).on("close", () => far.terminate())
    far
      .on("open", () => near.resume())
      .on("close", () => near.terminate())
      .on("error", () => {})
    far.on("message", (data) => {
      if (JSON.parse(String(data)).type === "result" && client.losses > 0) client.losses--
      else near.send(String(data))
    })
  })
  await once(proxy, "listening")
  return proxy
}

function describeError(error: unknown): string {
  if (error instanceof MachineError) return `throws ${error.message}`
  if (error instanceof NotAppliedError) return "not applied"
  if (error instanceof OutcomeUnknownError) return "unknown"
  throw error
}

export const realWorld: CreateWorld = async (size, sessions = {}) => {
  const folder = mkdtempSync(join(tmpdir(), "machine-"))
  const members = await freeMembers(size)
  const servers = new Map<number, MachineServer>()
  const closers: Array<{ close(): void }> = []
  const timing = { heartbeat_ms: 40, election_ms_min: 200, election_ms_max: 400 }
  const limits = { snapshotInterval_entries: 3, tail_entries: 0 }
  const start = async (id: number): Promise<void> => {
    servers.set(id, await serveWhenFree(counter, { id, members, folder, sessions, timing, limits }))
  }
  for (let id = 1; id <= size; id++) await start(id)
  return {
    async connect(first = 1) {
      const link = { losses: 0 }
      const proxies = await Promise.all(Object.values(members).map((address) => lossyProxy(address, link)))
      const addresses = proxies.map((proxy, at) => [at + 1, `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}`])
      const connection = connect(counter, { members: Object.fromEntries(addresses), first })
      closers.push(connection, ...proxies)
      const call: TestClient["call"] = ([name, more], timeout_ms = patient_ms) =>
        connection
          .with({ timeout_ms })
          [name as "add"](more as number)
          .catch(describeError)
      return Object.assign(link, { call })
    },
    stop: async (id) => servers.get(id)?.close(),
    start,
    status: (id) => servers.get(id)?.status(),
    wait: (span_ms) => sleep(span_ms),
    async close() {
      for (const closer of closers) closer.close()
      for (const server of servers.values()) await server.close()
      rmSync(folder, { recursive: true })
    },
  }
}
