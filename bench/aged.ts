// npm run bench -- aged [--stacks 1000 --rest 130]
// A real manager's memory and database after many stacks have come and gone, beside a fresh manager at the same moment.
// Each stack has a network, a secret and three services. Their tasks run on a worker with a simulated engine.
import { statSync } from "node:fs"
import { setTimeout as pause } from "node:timers/promises"
import { answering, LiveCluster } from "../testbed/cluster.ts"
import { eventually } from "../testbed/eventually.ts"
import type { NodeProcess } from "../testbed/node-process.ts"
import { tasksOf } from "../testbed/views.ts"
import { concurrently, cpu_ms, hostMemory_mb, readMemory, row, send } from "./daemons/measure.ts"
import { interrupted } from "./live/interrupted.ts"
import { readOptions } from "./live/options.ts"

// V8 may wait 100 s before it shrinks the heap of a process that has become idle.
const { stacks, rest } = readOptions(process.argv.slice(2), { stacks: 1_000, rest: 130 })

async function deployAndRemove(manager: NodeProcess, stack: string): Promise<void> {
  const Labels = { "com.docker.stack.namespace": stack }
  const created: Array<string> = []
  const create = async (kind: string, body: object): Promise<string> => {
    const response = await send(manager.socketPath, `/${kind}/create`, { body: { ...body, Labels } })
    const { ID, Id = ID }: Record<string, string> = JSON.parse(response.body.toString())
    created.unshift(`/${kind}/${Id}`)
    return String(Id)
  }
  const Target = await create("networks", { Name: stack, Driver: "overlay" })
  const SecretID = await create("secrets", { Name: stack, Data: btoa(stack) })
  const Secrets = [{ SecretID, SecretName: stack, File: { Name: "key", UID: "0", GID: "0", Mode: 0o400 } }]
  const TaskTemplate = {
    ContainerSpec: { Image: "nginx", Secrets },
    Networks: [{ Target }],
    Placement: { Constraints: ["node.role==worker"] },
  }
  const service: Array<string> = []
  for (const name of ["web", "api", "db"])
    service.push(await create("services", { Name: `${stack}_${name}`, TaskTemplate }))
  const path = `/tasks?filters=${encodeURIComponent(JSON.stringify({ service }))}`
  const allRun = async () =>
    tasksOf(await manager.get(path)).filter(({ Status }) => Status.State === "running").length === service.length
  await eventually(`${stack} runs`, allRun, { every_ms: 500 })
  for (const object of created) {
    const remove = async () => void (await send(manager.socketPath, object, { method: "DELETE" }))
    await eventually(`${object} is removed`, remove, { every_ms: 1_000 })
  }
}

async function measure(aged: NodeProcess, fresh: NodeProcess): Promise<void> {
  const file_mb = (suffix: string): number => statSync(aged.databasePath + suffix).size / 2 ** 20
  const report = async (when: string): Promise<void> => {
    await pause(rest * 1_000)
    const memory = readMemory(aged.pid)
    const reference = readMemory(fresh.pid)
    const beside = (mb: number, fresh_mb: number): string =>
      `${mb.toFixed(0)} / ${fresh_mb.toFixed(0)} = ${(mb / fresh_mb).toFixed(2)}`
    const resident = beside(hostMemory_mb([memory]), hostMemory_mb([reference]))
    const data = beside(memory.data_mb, reference.data_mb)
    row(when, resident, data, file_mb(""), file_mb("-wal"), cpu_ms(aged.pid) / 1_000)
  }
  await concurrently(25, stacks, (number) => deployAndRemove(aged, `stack${number}`))
  row("", "resident MB, aged / fresh", "without code", "database, MB", "WAL, MB", "CPU time, s")
  await report(`after ${stacks} stacks`)
  await aged.end("SIGTERM")
  aged.start()
  await answering(aged)
  await report("after a restart")
}

const clusters: Array<LiveCluster> = []
try {
  for (let i = 0; i < 2; i++)
    clusters.push(await LiveCluster.start({ managers: 1, workers: 1, place: () => ({ engine: "sim:" }) }))
  const [aged, fresh] = clusters.flatMap(({ managers }) => managers)
  if (aged && fresh) await Promise.race([measure(aged, fresh), interrupted()])
} finally {
  await Promise.all(clusters.map((cluster) => cluster.end()))
}
process.exit()
