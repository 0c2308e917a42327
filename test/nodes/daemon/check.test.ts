import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { createServer, type Server } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { afterEach, beforeEach, describe, expect, it } from "vitest"
import { checkHost, type HostCheck } from "../../../nodes/daemon/check.ts"
import type { DaemonConfig } from "../../../nodes/daemon/config.ts"

let folder = ""
const servers: Array<Server> = []
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "drydock-check-"))
})
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
  rmSync(folder, { recursive: true, force: true })
})

const check = (config: Partial<DaemonConfig> = {}): Promise<ReadonlyArray<HostCheck>> =>
  Effect.runPromise(
    checkHost({
      dataDir: join(folder, "data"),
      apiHosts: [{ type: "unix", path: join(folder, "api.sock") }],
      insecure: false,
      hostNames: [],
      engine: { type: "simulated" },
      listenAddr: { host: "127.0.0.1", port: 0 },
      advertiseAddr: "127.0.0.1",
      publishAddr: "127.0.0.1",
      dataPath: "vxlan",
      logLevel: "info",
      logFormat: "text",
      ...config,
    }),
  )

const engine = async (info: object, version = "20.10.24"): Promise<DaemonConfig["engine"]> => {
  const socketPath = join(folder, "engine.sock")
  const server = createServer((request, response) => {
    response.end(JSON.stringify(request.url === "/info" ? info : { Version: version, ApiVersion: "1.41" }))
  })
  servers.push(server)
  await new Promise<void>((resolve) => server.listen(socketPath, resolve))
  return { type: "docker", socketPath }
}

const missing = (findings: ReadonlyArray<HostCheck>) =>
  findings.filter(({ verdict }) => verdict === "missing").map(({ what, fix }) => `${what} -> ${fix}`)

describe("the host check", () => {
  it("finds nothing missing on a suitable host", async () => {
    const good = { Swarm: { LocalNodeState: "inactive" }, IPv4Forwarding: true, BridgeNfIptables: true }
    expect(missing(await check({ engine: await engine(good) }))).toEqual([])
  })

  it("requires a free path for the socket, where a bind mount may have created a folder", async () => {
    mkdirSync(join(folder, "api.sock"))
    expect(missing(await check())).toEqual([expect.stringContaining("api.sock exists and is not a socket")])
  })

  it("requires the program of the firewall that the engine uses", async () => {
    const asked = async (FirewallBackend?: object) => {
      const findings = await check({ engine: await engine({ ...(FirewallBackend && { FirewallBackend }) }) })
      return findings.flatMap(({ what }) => /^(\w+) is not installed: the engine/.exec(what)?.[1] ?? [])
    }
    const isThere = (program: string) =>
      ["/usr/sbin", "/sbin", "/usr/bin", "/bin"].some((one) => existsSync(`${one}/${program}`))
    expect(await asked()).toEqual(isThere("iptables") ? [] : ["iptables"])
    rmSync(join(folder, "engine.sock"), { force: true })
    expect(await asked({ Driver: "nftables+firewalld" })).toEqual(isThere("nft") ? [] : ["nft"])
  })

  it("requires an engine that responds", async () => {
    const none = missing(await check({ engine: { type: "docker", socketPath: join(folder, "none") } }))
    expect(none[0]).toMatch(/no engine answers .* -> install Docker and start dockerd/)
  })

  it("warns of an engine in its own swarm mode", async () => {
    const findings = await check({ engine: await engine({ Swarm: { LocalNodeState: "active" } }) })
    expect(findings.find(({ what }) => what.includes("own swarm mode is active"))).toMatchObject({
      verdict: "warning",
      fix: expect.stringMatching(/drydock migrate.*docker swarm leave --force/),
    })
  })

  it("requires IP forwarding", async () => {
    const found = missing(
      await check({ engine: await engine({ Swarm: { LocalNodeState: "active" }, IPv4Forwarding: false }) }),
    )
    expect(found).toMatchObject([expect.stringMatching(/does not forward IPv4.* -> sysctl -w net.ipv4.ip_forward=1/)])
  })

  it("only warns of an old engine", async () => {
    const findings = await check({ engine: await engine({}, "19.03.1") })
    expect(findings).toContainEqual(
      expect.objectContaining({ verdict: "warning", what: expect.stringContaining("19.03.1") }),
    )
    expect(missing(findings)).toEqual([])
  })

  it("requires a writable data folder and free ports", async () => {
    const server = createServer()
    servers.push(server)
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
    const address: AddressInfo | string | null = server.address()
    const port = typeof address === "object" && address !== null ? address.port : 0
    const found = missing(await check({ dataDir: "/proc/nosuch/data", listenAddr: { host: "127.0.0.1", port } }))
    expect(found).toMatchObject([
      expect.stringMatching(/the data directory \/proc\/nosuch\/data is not writable/),
      expect.stringContaining("address already in use"),
    ])
  })
})
