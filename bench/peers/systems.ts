// The systems that the benchmark compares. Each has three servers on loopback addresses, and a client that sends JSON
// over HTTP. Settings are the defaults, apart from addresses and what would contact another program.
import { spawn, spawnSync } from "node:child_process"
import { randomInt } from "node:crypto"
import { mkdtempSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { ApiService } from "../../core/model/responses.ts"
import { atExit, removeWithMounts } from "../../testbed/clean-up.ts"
import { LiveCluster } from "../../testbed/cluster.ts"
import { eventually } from "../../testbed/eventually.ts"
import { main } from "../../testbed/node-process.ts"
import { exchange, type Sent } from "../daemons/measure.ts"

export const clients_max = 16

export interface Server {
  readonly pid: number | undefined
  readonly kill: () => void
  /** Stores 200 bytes under a new name. */
  readonly write: () => Promise<unknown>
  /** Reads such a value. */
  readonly read: () => Promise<unknown>
  /** Inspects this client's service, and changes a label of it. Only Drydock has this. */
  readonly update?: (client: number) => Promise<unknown>
}

export interface System {
  readonly name: string
  readonly servers: ReadonlyArray<Server>
  readonly leader: () => Promise<Server | false>
}

export const isInstalled = (program: string): boolean => spawnSync(program, ["--version"]).status === 0

const value = btoa("x".repeat(200))
let names = 0
const newName = (): string => `key${names++}`

/** Three addresses that no other system has. */
function newAddresses(): ReadonlyArray<string> {
  const subnet = `127.${randomInt(1, 251)}.${randomInt(256)}`
  return [1, 2, 3].map((host) => `${subnet}.${host}`)
}

async function ask<Answer>(host: string, port: number, path: string, sent?: Sent): Promise<Answer> {
  return JSON.parse((await exchange({ host, port, path }, sent)).body.toString() || "null")
}

/** Three managers with simulated engines. `program` is the command of a build. */
export async function drydock(name: string, program = main): Promise<System> {
  const hosts = newAddresses()
  const cluster = await LiveCluster.start({
    managers: hosts.length,
    workers: 0,
    place: (at) => ({ engine: "sim:", program, flags: ["--host", `tcp://${hosts[at]}:2375`] }),
  })
  const api = <Answer>(at: number, path: string, body?: unknown): Promise<Answer> =>
    ask(hosts[at] ?? "", 2375, `/v1.44${path}`, { body })

  const { ID } = await api<{ ID: string }>(0, "/configs/create", { Name: "read", Data: value })
  for (let client = 0; client < clients_max; client++) {
    const TaskTemplate = { ContainerSpec: { Image: "nginx", Env: ["A=1", "B=2"] } }
    await api(0, "/services/create", { Name: `service${client}`, TaskTemplate, Mode: { Replicated: { Replicas: 0 } } })
  }

  const servers = cluster.managers.map(
    (manager, at): Server => ({
      pid: manager.pid,
      kill: () => manager.signal("SIGKILL"),
      write: () => api(at, "/configs/create", { Name: newName(), Data: value }),
      read: () => api(at, `/configs/${ID}`),
      async update(client) {
        const { ID, Spec, Version } = await api<ApiService>(at, `/services/service${client}`)
        await api(at, `/services/${ID}/update?version=${Version.Index}`, { ...Spec, Labels: { revision: newName() } })
      },
    }),
  )
  const leader = async (): Promise<Server | false> => {
    const manager = await cluster.leader()
    return servers.find(({ pid }) => pid === manager?.pid) ?? false
  }
  return { name, servers, leader }
}

/** Three servers of Nomad, whose values are variables. They run no client, which would probe a cloud's metadata service. */
export function nomad(): Promise<System> {
  const hosts = newAddresses()
  const folder = newFolder()
  const put = (host: string, name: string) =>
    ask(host, 4646, `/v1/var/${name}`, { method: "PUT", body: { Items: { value } } })

  const servers = hosts.map((host): Server => {
    const config = {
      name: host,
      data_dir: join(folder, host),
      bind_addr: host,
      advertise: { http: host, rpc: host, serf: host },
      server: { enabled: true, bootstrap_expect: 3, server_join: { retry_join: hosts, retry_interval: "1s" } },
      disable_update_check: true,
      // Nomad would ask a Consul agent on this machine for its version, even without discovery.
      consul: {
        address: `unix://${join(folder, "no-consul.sock")}`,
        auto_advertise: false,
        server_auto_join: false,
        client_auto_join: false,
      },
    }
    const file = join(folder, `${host}.json`)
    writeFileSync(file, JSON.stringify(config))
    return {
      ...run("nomad", ["agent", "-config", file]),
      write: () => put(host, newName()),
      read: () => ask(host, 4646, "/v1/var/read"),
    }
  })
  const leader = async (): Promise<Server | false> => {
    const address = await ask<string>(hosts[0] ?? "", 4646, "/v1/status/leader")
    return servers[hosts.findIndex((host) => address.startsWith(`${host}:`))] ?? false
  }
  return whenWritten({ name: "Nomad", servers, leader }, () => put(hosts[0] ?? "", "read"))
}

/** Three members of etcd, through their JSON gateway. */
export function etcd(): Promise<System> {
  const hosts = newAddresses()
  const folder = newFolder()
  const put = (host: string, name: string) => ask(host, 2379, "/v3/kv/put", { body: { key: btoa(name), value } })

  const servers = hosts.map(
    (host): Server => ({
      ...run("etcd", [
        `--name=${host}`,
        `--data-dir=${join(folder, host)}`,
        `--listen-client-urls=http://${host}:2379`,
        `--advertise-client-urls=http://${host}:2379`,
        `--listen-peer-urls=http://${host}:2380`,
        `--initial-advertise-peer-urls=http://${host}:2380`,
        `--initial-cluster=${hosts.map((member) => `${member}=http://${member}:2380`).join(",")}`,
      ]),
      write: () => put(host, newName()),
      read: () => ask(host, 2379, "/v3/kv/range", { body: { key: btoa("read") } }),
    }),
  )
  const leads = async (host: string): Promise<boolean> => {
    type Status = { leader: string; header: { member_id: string } }
    const { leader, header } = await ask<Status>(host, 2379, "/v3/maintenance/status", { body: {} })
    return leader === header.member_id
  }
  const leader = async (): Promise<Server | false> =>
    servers[(await Promise.all(hosts.map(leads))).indexOf(true)] ?? false
  return whenWritten({ name: "etcd", servers, leader }, () => put(hosts[0] ?? "", "read"))
}

async function whenWritten(system: System, write: () => Promise<unknown>): Promise<System> {
  await eventually(`${system.name} takes a write`, write, { every_ms: 200 })
  return system
}

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "drydock-peers-"))
  atExit(() => removeWithMounts(folder))
  return folder
}

/** Starts a program that ends with this process. */
function run(program: string, args: ReadonlyArray<string>): Pick<Server, "pid" | "kill"> {
  const child = spawn(program, args, { stdio: "ignore" })
  const kill = (): void => void child.kill("SIGKILL")
  atExit(kill)
  return { pid: child.pid, kill }
}
