import { afterAll, beforeAll, expect, it } from "vitest"
import { httpEngine } from "../../../../client/connection/http.ts"
import type { Service } from "../../../../core/model/service.ts"
import { encodeAuth } from "../../../../core/registry-auth.ts"
import type { ClusterStatus } from "../../../../nodes/protocol/status.ts"
import { until } from "../../../support/eventually.ts"
import { LiveWorld } from "../live-world.ts"

const world = new LiveWorld(2)
beforeAll(() => world.start())
afterAll(() => world.end())

const engine = (at: number) => httpEngine(world.machines[at]?.host ?? "", "test")
const status = (at: number) => engine(at).get<ClusterStatus>("/drydock/status", { query: { said: 1 } })

it("a machine without a swarm has no cluster to show", async () => {
  await expect(status(0)).rejects.toThrow("This node is not a swarm manager.")
})

it("a manager shows the cluster, its own member and what it knows of the others", async () => {
  const body = { ListenAddr: "0.0.0.0:2377", AdvertiseAddr: world.machines[0]?.address, Spec: {} }
  await engine(0).post("/swarm/init", { body })
  const { JoinTokens } = await engine(0).get<{ readonly JoinTokens: { readonly Manager: string } }>("/swarm")
  const join = { ListenAddr: "0.0.0.0:2377", RemoteAddrs: [`${world.machines[0]?.address}:2377`] }
  await engine(1).post("/swarm/join", { body: { ...join, JoinToken: JoinTokens.Manager } })
  const nodes = () => [...(world.machines[0]?.daemon.node.manager?.store.all("nodes") ?? [])]
  await until(() => nodes().filter(({ ManagerStatus }) => ManagerStatus).length === 2)

  const seen = await status(0)
  expect(seen.nodes).toHaveLength(2)
  expect(seen.simulation).toBeUndefined()
  const [own, other] = [seen.managers.find(({ partial }) => !partial), seen.managers.find(({ partial }) => partial)]
  expect(own).toMatchObject({ name: "machine0", role: "leader", running: true })
  expect(own?.log?.at(-1)?.index).toBe(own?.lastIndex)
  expect(own?.followers?.map(({ id }) => id)).toHaveLength(1)
  expect(other).toMatchObject({ name: "machine1", role: "follower", running: true })
  expect(seen.events.map(({ text }) => text)).toContain("machine0 leads in term 1")
  expect(seen.events.some(({ kind, index }) => kind === "node" && index !== undefined)).toBe(true)
})

it("a manager notes no messages and decodes no entries until somebody asks for them", async () => {
  await until(() => world.machines[1]?.daemon.node.manager !== undefined)
  expect(JSON.stringify(await engine(0).get("/drydock/status"))).not.toMatch(/"said"|"new term"/)
  expect((await status(1)).said).toEqual([])
})

it("each manager describes its log entries, and lists the messages that it has sent and received", async () => {
  await Promise.all([status(0), status(1)])
  await engine(0).post("/configs/create", { body: { Name: "motd", Data: btoa("hello") } })
  for (const at of [0, 1]) {
    const texts = async () => (await status(at)).managers.flatMap(({ log = [] }) => log.map(({ text }) => text))
    await until(async () => (await texts()).includes("config motd"))
    const said = async () => (await status(at)).said?.map(({ from, to, type }) => `${from} ${to} ${type}`) ?? []
    await until(async () => (await said()).includes("machine1 machine0 append-reply"))
    expect(await said()).toContain("machine0 machine1 append")
  }
})

it("names a secret's entry, and shows nobody what is in it", async () => {
  await engine(0).post("/secrets/create", { body: { Name: "key", Data: btoa("tomato") } })
  const shown = JSON.stringify(await status(0))
  expect(shown).toContain("secret key")
  expect(shown).not.toMatch(new RegExp(`tomato|${btoa("tomato")}|SWMTKN|PRIVATE KEY`))
})

it("shows nobody the registry passwords that services are pulled with", async () => {
  const headers = { "X-Registry-Auth": encodeAuth({ username: "ann", password: "hunter2" }) }
  const spec = (Image: string) => ({ Name: "web", TaskTemplate: { ContainerSpec: { Image } } })
  const { ID } = await engine(0).post<{ readonly ID: string }>("/services/create", { body: spec("app:1"), headers })
  const { Version } = await engine(0).get<Service>(`/services/${ID}`)
  await engine(0).post(`/services/${ID}/update`, { body: spec("app:2"), headers, query: { version: Version.Index } })
  const { services } = await status(0)
  expect(services).toMatchObject([{ Spec: spec("app:2"), PreviousSpec: spec("app:1") }])
  expect(JSON.stringify(await status(0))).not.toMatch(/PullOptions|RegistryAuth/)
})
