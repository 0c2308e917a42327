import { execFileSync } from "node:child_process"
import type { ApiService } from "../../core/model/responses.ts"
import { startDockerd } from "../../testbed/dockerd.ts"
import { Lan } from "../../testbed/lan.ts"
import { drydock, type Host, hostName, managers, type Subject, swarm, workers } from "../live/compare/subject.ts"
import { interrupted } from "../live/interrupted.ts"
import { concurrently, cpuDuring, row, send } from "./measure.ts"

/** Milliseconds of CPU time, by what was measured. */
type Figures = Map<string, number>

/** Docker's swarm, then Drydock, on the same four engines. */
export const besideDocker = (): Promise<void> =>
  onFourEngines(async (hosts) => {
    await makeLargeImage(hosts[0])
    const theirs = await measureAll(await swarm(hosts), hosts)
    const ours = await measureAll(await drydock(hosts), hosts)
    row("ms of CPU time, engines included", "Docker", "Drydock", "ratio")
    for (const [what, ms] of ours) row(what, theirs.get(what) ?? 0, ms, ms / (theirs.get(what) ?? 0))
  })

export async function onFourEngines(use: (hosts: ReadonlyArray<Host>) => Promise<void>): Promise<void> {
  const lan = new Lan({ links: "fast" })
  const hosts: Array<Host> = []
  const play = async (): Promise<void> => {
    for (let at = 0; at < managers + workers; at++) {
      const machine = lan.add()
      hosts.push({ machine, dockerd: await startDockerd({ machine, hostname: hostName(at) }) })
    }
    await use(hosts)
  }
  try {
    await Promise.race([play(), interrupted()])
  } finally {
    for (const { dockerd } of hosts) await dockerd.stop()
    lan.remove()
  }
}

async function measureAll(subject: Subject, hosts: ReadonlyArray<Host>): Promise<Figures> {
  const figures: Figures = new Map()
  const socket = subject.members[0]?.socketPath ?? ""
  try {
    await measureCopies(socket, processesOn(hosts.slice(0, 1)), figures)
    await measureRequests(socket, processesOn(hosts.slice(0, managers)), figures)
    return figures
  } finally {
    await subject.end()
  }
}

/** Engine, containerd, shims and the daemon: all but the containers' own processes. */
const processesOn = (hosts: ReadonlyArray<Host>): ReadonlyArray<number> =>
  hosts.flatMap(({ machine }) =>
    execFileSync("ip", ["netns", "pids", machine.namespace], { encoding: "utf8" }).trim().split("\n").map(Number),
  )

const serviceSpec = (Name: string, Replicas: number, constraint: string) => ({
  Name,
  Labels: { "traefik.enable": "true", [`traefik.http.routers.${Name}.rule`]: `Host(\`${Name}.example.test\`)` },
  TaskTemplate: {
    ContainerSpec: { Image: "busybox:latest", Args: ["sleep", "1d"], Env: [`NAME=${Name}`], StopGracePeriod: 1e8 },
    Placement: { Constraints: [constraint] },
  },
  Mode: { Replicated: { Replicas } },
})

const nowhere = "node.labels.nowhere==true"

const tasksPath = (service: string): string =>
  `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [service] }))}`

/** The first round warms up the compiler, as the first minutes of a daemon do. */
async function measureRequests(socket: string, pids: ReadonlyArray<number>, figures: Figures): Promise<void> {
  let made = 0
  const create = async (replicas: number): Promise<string> => {
    const { body } = await send(socket, "/services/create", { body: serviceSpec(`s${made++}`, replicas, nowhere) })
    return String(JSON.parse(body.toString()).ID)
  }
  const read = await create(10)
  const ofClients = await Promise.all(Array.from({ length: 32 }, () => create(0)))
  const update = async (number: number, client: number): Promise<void> => {
    const id = ofClients[client]
    const { Spec, Version }: ApiService = JSON.parse((await send(socket, `/services/${id}`)).body.toString())
    const body = { ...Spec, Labels: { ...Spec.Labels, revision: String(number) } }
    await send(socket, `/services/${id}/update?version=${Version.Index}`, { body })
  }
  const operations = [
    ["service create", 300, () => create(0)],
    ["service inspect and update", 300, update],
    ["service inspect", 1_500, () => send(socket, `/services/${read}`)],
    ["tasks of a service", 1_500, () => send(socket, tasksPath(read))],
  ] as const
  for (const [what, count, act] of operations) {
    await concurrently(32, count, act)
    for (const clients of [1, 32]) {
      const ms = await cpuDuring(pids, () => concurrently(clients, count, act))
      figures.set(`${what}, ${clients} ${clients === 1 ? "client" : "clients"}`, ms / count)
    }
  }
}

const image_mb = 128

async function makeLargeImage(host: Host | undefined): Promise<void> {
  const fill = `dd if=/dev/urandom of=/large bs=1M count=${image_mb}`
  await host?.dockerd.docker("run", "--name", "large", "--network", "none", "busybox:latest", "sh", "-c", fill)
  await host?.dockerd.docker("commit", "large", "large")
}

/** Docker's swarm is not involved in these: its figures are those of the engine alone. */
async function measureCopies(socket: string, pids: ReadonlyArray<number>, figures: Figures): Promise<void> {
  const archive = "/containers/large/archive?path="
  const { body } = await send(socket, `${archive}/large`)
  const copies = [
    ["save", () => send(socket, "/images/large/get", { discard: true })],
    ["cp from a container", () => send(socket, `${archive}/large`, { discard: true })],
    ["cp into a container", () => send(socket, `${archive}/`, { method: "PUT", body })],
  ] as const
  for (const [what, act] of copies) {
    await act()
    figures.set(`${what}, ${image_mb} MB`, (await cpuDuring(pids, () => concurrently(1, 3, act))) / 3)
  }
}
