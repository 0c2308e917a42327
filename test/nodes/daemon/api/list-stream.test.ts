import { once } from "node:events"
import { get, type IncomingMessage } from "node:http"
import { json } from "node:stream/consumers"
import { afterAll, beforeAll, expect, it } from "vitest"
import { httpEngine } from "../../../../client/connection/http.ts"
import type { ApiTask } from "../../../../core/model/responses.ts"
import { until } from "../../../support/eventually.ts"
import { LiveWorld } from "../live-world.ts"

const world = new LiveWorld(1)
const engine = () => httpEngine(world.machines[0]?.host ?? "", "test")
const taskCount = async () => (await engine().get<ReadonlyArray<ApiTask>>("/tasks")).length

const Replicas = 1_000

beforeAll(async () => {
  await world.start()
  const AdvertiseAddr = world.machines[0]?.address
  await engine().post("/swarm/init", { body: { ListenAddr: "0.0.0.0:2377", AdvertiseAddr, Spec: {} } })
  const TaskTemplate = {
    ContainerSpec: { Image: "busybox:1", Env: [`FILL=${"x".repeat(4_000)}`] },
    Placement: { Constraints: ["node.labels.none==1"] },
  }
  await engine().post("/services/create", { body: { Name: "wide", TaskTemplate, Mode: { Replicated: { Replicas } } } })
  await until(async () => (await taskCount()) === Replicas)
})
afterAll(() => world.end())

async function open(path: string): Promise<IncomingMessage> {
  const [response] = await once(get({ socketPath: world.machines[0]?.socketPath, path }), "response")
  return response
}

it("a short list is sent whole", async () => {
  const response = await open("/services")
  expect(response.headers["content-length"]).toBeDefined()
  expect(await json(response)).toHaveLength(1)
})

it("a client that hangs up in a long list disturbs nobody", async () => {
  const response = await open("/tasks")
  response.destroy()
  expect(await taskCount()).toBe(Replicas)
})

it("a long list is streamed, and shows the cluster as it was when it began", async () => {
  const response = await open("/tasks")
  expect(response.headers["transfer-encoding"]).toBe("chunked")
  await engine().delete("/services/wide")
  await until(async () => (await taskCount()) === 0)
  const tasks = (await json(response)) as ReadonlyArray<ApiTask>
  expect(new Set(tasks.map(({ Slot }) => Slot)).size).toBe(Replicas)
  expect(tasks.every(({ Spec }) => Spec.ContainerSpec?.Image === "busybox:1")).toBe(true)
})
