import { describe, expect, it } from "vitest"
import { type DaemonFlags, daemonConfig } from "../../../cli/daemon/options.ts"

const none: DaemonFlags = {
  allow: [],
  "data-dir": "",
  host: [],
  "election-timeout": "",
  engine: "",
  "listen-addr": "",
  "advertise-addr": "",
  "publish-addr": "",
  "data-path": "",
  "node-name": "",
  "log-level": "",
  "log-format": "",
  "metrics-addr": "",
  "host-name": [],
  dns: [],
  insecure: false,
  tlsverify: false,
  tlscacert: "",
  tlscert: "",
  tlskey: "",
}
const config = (flags: Partial<DaemonFlags>, env: Record<string, string> = {}) =>
  daemonConfig({ ...none, ...flags }, env)

describe("the options of drydock daemon", () => {
  it("have their defaults when no flag is passed", () => {
    expect(config({})).toMatchObject({
      engine: { type: "docker", socketPath: "/var/run/docker.sock" },
      listenAddr: { host: "0.0.0.0", port: 2377 },
      logLevel: "info",
      logFormat: "text",
      insecure: false,
    })
    expect(config({}).metrics).toBeUndefined()
    expect(config({}).apiHosts).toMatchObject([{ type: "unix" }])
  })

  it("allow no access to the host unless a flag or the variable names it", () => {
    expect(config({}).allowed).toBeUndefined()
    expect(config({ allow: ["devices,privileged", "devices"] }).allowed).toEqual(["devices", "privileged"])
    expect(config({}, { DRYDOCK_ALLOW: "host-namespaces" }).allowed).toEqual(["host-namespaces"])
    expect(() => config({ allow: ["all"] })).toThrow("invalid --allow all: expected one of privileged, devices")
  })

  it("have an election timeout only if it is a usable duration", () => {
    expect(config({}).electionTimeout_ms).toBeUndefined()
    expect(config({ "election-timeout": "1.5s" }).electionTimeout_ms).toBe(1_500)
    expect(config({}, { DRYDOCK_ELECTION_TIMEOUT: "1m" }).electionTimeout_ms).toBe(60_000)
    for (const text of ["5", "-5s", "10ms", "1h", "soon"])
      expect(() => config({ "election-timeout": text })).toThrow(`invalid --election-timeout ${text}`)
  })

  it("come from the command line first, then from the environment", () => {
    const env = {
      DRYDOCK_HOSTS: "unix:///a.sock,tcp://127.0.0.1:4",
      DRYDOCK_LOG_LEVEL: "debug",
      DRYDOCK_ENGINE: "sim:",
    }
    expect(config({}, env)).toMatchObject({
      apiHosts: [
        { type: "unix", path: "/a.sock" },
        { type: "tcp", host: "127.0.0.1", port: 4 },
      ],
      logLevel: "debug",
      engine: { type: "simulated" },
    })
    expect(config({}, { DRYDOCK_DNS: "192.0.2.1,fd00::1" }).nameServers).toEqual(["192.0.2.1", "fd00::1"])
    expect(() => config({ dns: ["dns.example"] })).toThrow("it must be an IP address")
    expect(config({ host: ["unix:///b.sock"], "log-level": "warn" }, env)).toMatchObject({
      apiHosts: [{ type: "unix", path: "/b.sock" }],
      logLevel: "warn",
    })
  })

  it("refuse a non-loopback TCP address without --tlsverify, unless --insecure is passed", () => {
    for (const host of ["tcp://0.0.0.0:2375", "tcp://10.0.0.1", "tcp://[::]:2375"]) {
      expect(() => config({ host: [host] })).toThrow(/allows remote access without authentication/)
      expect(config({ host: [host], insecure: true }).apiHosts).toHaveLength(1)
      const open = { tlscert: "cert", tlskey: "key", tlscacert: "ca" }
      expect(() => config({ host: [host], ...open })).toThrow(/allows remote access without authentication/)
      expect(config({ host: [host], ...open, insecure: true }).tls).toMatchObject({ verify: false })
      const tls = { tlsverify: true, tlscacert: "ca", tlscert: "cert", tlskey: "key" }
      expect(config({ host: [host], ...tls }).tls).toEqual({ verify: true, caCert: "ca", cert: "cert", key: "key" })
    }
    for (const host of ["tcp://127.0.0.1:2375", "tcp://localhost:2375", "tcp://[::1]:2375", "tcp://127.9.9.9:1"]) {
      expect(config({ host: [host] }).apiHosts).toMatchObject([{ type: "tcp" }])
    }
  })

  it.each([
    [{ host: ["unix://relative"] }, /the path must be absolute/],
    [{ host: [`unix:///${"x".repeat(107)}`] }, /can have at most 107 bytes/],
    [{ host: ["ftp://x"] }, /expected unix:\/\/\/path or tcp:\/\/host:port/],
    [{ host: ["tcp://127.0.0.1:70000"] }, /invalid port 70000/],
    [{ engine: "tcp://1.2.3.4" }, /invalid --engine/],
    [{ "listen-addr": "a:b:c" }, /invalid --listen-addr/],
    [{ "log-level": "loud" }, /expected one of debug, info, warn, error/],
    [{ "log-format": "xml" }, /expected one of text, json/],
    [{ tlscert: "c" }, /both --tlscert and --tlskey/],
    [{ tlsverify: true, tlscert: "c", tlskey: "k" }, /--tlsverify needs --tlscacert/],
  ] as const)("refuse %j", (flags, why) => {
    expect(() => config(flags)).toThrow(why)
  })
})
