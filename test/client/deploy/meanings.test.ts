import * as Result from "effect/Result"
import fc from "fast-check"
import { expect, it } from "vitest"
import { literalTemplate } from "../../../client/deploy/variables.ts"
import { expand } from "../../../core/task-template.ts"
import { contentDigest, contentLabel, versionOfLabel } from "../../../nodes/protocol/release.ts"
import { openRehearsal } from "../../../rehearsal/open.ts"
import { Checkout, sleeper } from "./project.ts"

const hashOf = (text: string): string => contentDigest({ Name: "", Data: btoa(text) })

it("changes secrets with long names, and shows no hash of them", async () => {
  const shop = new Checkout()
  const names = ["a", "b"].map((end) => end.padStart(59, "k"))
  shop.save(
    { app: { ...sleeper, secrets: names } },
    { secrets: Object.fromEntries(names.map((name) => [name, { file: "key" }])) },
  )
  for (const value of ["spring", "summer", "summer"]) {
    shop.write("key", value)
    await shop.deploys()
    expect(JSON.stringify(shop.objects())).not.toContain(hashOf(value).slice(0, 12))
  }
  expect([shop.started("app").length, shop.shell("app", "cat /run/secrets/*")]).toEqual([2, "summersummer"])
})

it("removes the hashes that 0.5.0 put on secrets, keeps the secrets, and names those to change", async () => {
  const shop = new Checkout()
  for (const [name, value] of [
    ["shop_key", "old"],
    [`shop_key.${hashOf("new").slice(0, 12)}`, "new"],
  ] as const) {
    shop.write("key", value)
    const labels = ["com.docker.stack.namespace=shop", `${contentLabel}=${hashOf(value)}`, `${versionOfLabel}=shop_key`]
    await shop.run("secret", "create", ...labels.map((label) => `--label=${label}`), name, `${shop.folder}/key`)
  }
  const kept = shop.objects().secrets.find(({ Spec }) => Spec.Name !== "shop_key")
  shop.save({ app: { ...sleeper, secrets: ["key"] } }, { secrets: { key: { file: "key" } } })
  expect(await shop.deploys()).toContain("secret shop_key has a hash of its value in its name")
  expect(JSON.stringify(shop.objects().services)).toContain(kept?.ID)
  expect(JSON.stringify(shop.objects())).not.toContain(contentLabel)
})

it("passes any text on as it is, around Swarm's placeholders", () => {
  const context = {
    Service: { ID: "", Name: "", Labels: {} },
    Node: { ID: "", Hostname: "", Platform: {} },
    Task: { ID: "", Name: "", Slot: "7" },
  }
  const unit = fc.constantFrom(
    "{",
    "}",
    "{{",
    "}}",
    '"',
    "\\",
    "\n",
    " ",
    "-",
    "$&",
    "é",
    "{{1}}",
    "{{.Task.No}}",
    "{{.Task.Slot}}",
    "{{.}}",
  )
  fc.assert(
    fc.property(fc.string({ unit }), (text) => {
      const template = literalTemplate(text, { Name: "app", TaskTemplate: {} })
      expect(expand(template, context)).toEqual(Result.succeed(text.replaceAll("{{.Task.Slot}}", "7")))
    }),
    { numRuns: 1000 },
  )
})

it("names the variables with placeholders in the plan", async () => {
  const shop = new Checkout()
  const environment = { A: "{{ name }}", B: "{{1}}-{{.Task.Slot}}", C: '{{if eq .Task.Slot "1"}}first{{end}}' }
  shop.save({ app: { ...sleeper, environment } })
  expect(await shop.deploys()).toContain("variables {{.Task.Slot}} in B of app, a template in C of app:")
  expect(shop.shell("app", "echo $A $B $C")).toBe("{{ name }} {{1}}-1 first")
})

it("runs a script once although another service depends on it", async () => {
  const shop = new Checkout()
  shop.save({
    seed: { ...sleeper, command: "sleep 6" },
    plain: { image: "alpine" },
    app: { ...sleeper, depends_on: ["seed", "plain"] },
  })
  await shop.deploys()
  shop.cluster.run("1m")
  await shop.deploys()
  expect(["seed", "plain", "app"].map((key) => shop.started(key).length)).toEqual([1, 1, 1])
})

it("keeps the restart policy of a server that is deployed, and stops a script that loops", async () => {
  const shop = new Checkout()
  await shop.deploy(
    JSON.stringify({ name: "shop", services: { db: sleeper, seed: { ...sleeper, command: "true" } } }),
    "--detach",
  )
  shop.cluster.run("1m")
  await shop.deploys()
  const last = shop.started("seed").at(-1)?.Id
  shop.cluster.run("1m")
  expect([shop.started("db").length, shop.started("seed").at(-1)?.Id]).toEqual([1, last])
})

const checking = (name: string) => ({
  image: "nginx",
  healthcheck: { test: `wget -qO /dev/null ${name} || curl -f ${name}`, interval: "2s", retries: 10 },
})

it("lets services reach themselves and each other by name before they are healthy", async () => {
  const shop = new Checkout()
  shop.save({ own: checking("own"), left: checking("right"), right: checking("left") })
  await shop.deploys()
})

it("sends a replacement its own health checks, and nobody else's requests", async () => {
  const shop = new Checkout()
  shop.save({ web: checking("web"), app: sleeper })
  await shop.deploys()
  shop.save({ web: { ...checking("web"), command: "sleep 1d" }, app: sleeper })
  await shop.deploys(0, "--detach")
  for (let turn = 0; turn < 20; turn++) {
    shop.cluster.run("3s")
    expect(shop.shell("app", "wget -qO /dev/null web && echo answered")).toBe("answered")
  }
  expect(shop.started("web").map(({ State }) => State.Status)).toEqual(["running", "exited"])
})

it("creates a missing absolute folder, and keeps its users on that node", async () => {
  const shop = new Checkout()
  const nodes = new Set<string | undefined>()
  for (const V of [1, 2, 3]) {
    shop.save({
      app: { ...sleeper, environment: { V }, volumes: ["/no/such:/x"] },
      reader: { ...sleeper, volumes: ["/no/such:/y:ro"] },
    })
    expect((await shop.deploys()).includes("app, reader: stays on its first node")).toBe(V === 1)
    for (const name of ["shop_app", "shop_reader"]) nodes.add(shop.cluster.running(name)[0]?.NodeID)
  }
  expect(nodes.size).toBe(1)
})

it.each(["./conf", "$PWD/conf"])("takes a volume with the device %s for the project's folder", async (device) => {
  const shop = new Checkout()
  shop.write("conf/a", "text")
  shop.save(
    { app: { ...sleeper, volumes: ["conf:/conf:ro"] } },
    { volumes: { conf: { driver: "local", driver_opts: { type: "none", o: "bind", device } } } },
  )
  await shop.deploys()
  expect(shop.shell("app", "cat /conf/a")).toBe("text")
  expect(JSON.stringify(shop.objects())).not.toContain(shop.folder)
})

it("keeps the digest of a service with data until the user asks to pull", async () => {
  const shop = new Checkout()
  const job = { image: "busybox", command: "true", deploy: { mode: "replicated-job" } }
  shop.save({ db: { ...sleeper, volumes: ["./data:/data"] }, cache: { image: "redis" }, job, web: { image: "nginx" } })
  await shop.deploys()
  const Descriptor = { digest: `sha256:${"1".repeat(64)}` }
  shop.intercept = async (request, send) =>
    request.url.includes("/distribution/") ? Response.json({ Descriptor, Platforms: [] }) : send()
  const updated = async (...flags: string[]) =>
    (await shop.deploys(0, "--dry-run", ...flags)).match(/(?<=~ )\w+/g)?.sort()
  expect(await updated()).toEqual(["job", "web"])
  expect(await updated("--pull")).toEqual(["cache", "db", "job", "web"])
})

it("ships an image that was built after a deploy had found it nowhere", async () => {
  const shop = new Checkout()
  shop.intercept = async (request, send) =>
    request.url.includes("/distribution/") ? Response.json({ message: "denied" }, { status: 403 }) : send()
  shop.save({ app: { ...sleeper, image: "mine:1", scale: 0 } })
  await shop.deploys()
  shop.write("Dockerfile", "FROM alpine\nRUN touch /built\n")
  await shop.run("build", "-t", "mine:1", shop.folder)
  expect(await shop.deploys()).toContain("app: not pulled from a registry")
})

it.each([undefined, "on-failure"])(
  "restarts a server that exits with 0 when its engine stops it (%s)",
  async (restart) => {
    const shop = new Checkout({ workers: 0 })
    shop.save({ cache: { image: "redis", restart } })
    await shop.deploys()
    await shop.run("stop", shop.started("cache")[0]?.Id ?? "")
    shop.cluster.run("1m")
    expect(shop.started("cache").map(({ State }) => `${State.Status} ${State.ExitCode}`)).toEqual([
      "exited 0",
      "running 0",
    ])
  },
)

it("stores no secret that only a build uses", async () => {
  const shop = new Checkout()
  shop.write("token", "private")
  shop.save(
    { app: { ...sleeper, build: { context: "nowhere", secrets: ["token"] } } },
    { secrets: { token: { file: "token" } } },
  )
  expect(openRehearsal(`${shop.folder}/compose.yaml`, { as: "deploy" }).stack.specs.secrets).toEqual([])
})
