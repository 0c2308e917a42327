import fc from "fast-check"
import { expect, it } from "vitest"
import { LastLines } from "../../../../client/problems/last-lines.ts"
import { quoteOf } from "../../../../nodes/diagnosis/log-lines.ts"
import { dashboardFacts } from "../../../../web/dashboard/facts.ts"
import { file, hostPort, script, server, Troubled, unwrapped, where } from "./troubled.ts"

const never = "restart_policy: { condition: none }"

/** What each view says of a deploy that fails. */
async function viewsOf(world: Troubled, text: string): Promise<ReadonlyArray<string>> {
  const deploy = await world.deploy(text, "--timeout", "20s")
  const converge = await Promise.resolve()
    .then(() => world.cluster.converge({ within: "5s" }))
    .then(String, String)
  return [
    deploy.text,
    converge,
    (await world.run("why", "shop")).text,
    (await world.run("why", "--json", "shop_app")).text,
    unwrapped(await world.screen("enter")),
    JSON.stringify(dashboardFacts(world.status()).problems),
  ]
}

it("all views give the same cause, log line and advice, and none the password", async () => {
  const world = new Troubled()
  const views = await viewsOf(
    world,
    file(`${script("echo cannot use $$PASSWORD; exit 1", never)}, environment: [PASSWORD=hunter22]`),
  )
  const [problem] = world.problems
  for (const view of views) {
    for (const part of [problem?.Cause, "cannot use ***", "set restart_policy.condition to any", "look for the cause"])
      expect(view).toContain(part)
    expect(view).not.toContain("hunter22")
  }
})

const printsSecret = `{ secrets: { key: { file: key } },
  services: { app: { ${script("echo bad key $$(cat /run/secrets/key); exit 1", never)}, secrets: [key] } } }`

it("the value of a secret is removed from the log line in every view", async () => {
  const world = new Troubled()
  world.write("key", "hunter22\n")
  for (const view of await viewsOf(world, printsSecret)) {
    expect(view).toContain("bad key ***")
    expect(view).not.toContain("hunter22")
  }
})

it("the log of a task with secrets is not quoted where no manager removes them", async () => {
  const world = new Troubled()
  world.write("key", "hunter22")
  world.intercept = async ({ url }, send) =>
    /\/drydock\/(why|tasks)/.test(url) ? Response.json({ message: "page not found" }, { status: 404 }) : send()
  const { text } = await world.deploy(printsSecret)
  expect(text).toContain("its log may contain secrets")
  expect(text).not.toContain("bad key")
})

it("a failed deploy is diagnosed from the Engine API alone where the managers explain nothing", async () => {
  const world = new Troubled()
  await world.type("service create -d --name proxy --mode global -p mode=host,target=80,published=8080 nginx")
  world.intercept = async (request, send) =>
    request.url.includes("/drydock/why") ? Response.json({ message: "page not found" }, { status: 404 }) : send()
  expect((await world.deploy(file(server("", hostPort)), "--timeout", "10s")).text).toContain(
    "8080/tcp is in use by proxy",
  )
})

it("why prints the problems when it gets no history for lack of a quorum", async () => {
  const world = new Troubled(3)
  for (const host of ["manager2", "manager3"]) world.cluster.act({ do: "crash", host })
  world.intercept = async ({ url }) =>
    url.endsWith("/status") ? Response.json(world.status()) : Response.json({ message: "no leader" }, { status: 503 })
  expect(await world.run("why", "web")).toEqual({
    code: 1,
    text: expect.stringMatching(/^quorum lost.*manager2 is down/s),
  })
})

it("a screen reads the log of a crash once, however often it polls", async () => {
  const world = new Troubled()
  await world.release(file(script("echo oops; exit 1", never)))
  let reads = 0
  world.intercept = ({ url }, send) => {
    if (url.includes("/last-lines")) reads++
    return send()
  }
  const lastLines = new LastLines(world.engine())
  const bare = world.problems.map(({ LastLine: _, ...problem }) => problem)
  for (const _ of [1, 2])
    await expect.poll(() => lastLines.addTo(bare, true), { timeout: 100_000 }).toMatchObject([{ LastLine: "oops" }])
  expect(reads).toBe(1)
})

it("the last line is the error above a stack trace", () => {
  const log = "\x1b[31mError: no module\x1b[0m\n    at a (a.js)\n    at b (b.js) {\n  code: 1\n}\n\nNode.js v22.1.0\n"
  expect(quoteOf(log, { spec: {} }).Line).toBe("Error: no module")
})

it("a password is removed wherever it stands in a log", () => {
  fc.assert(
    fc.property(fc.string(), fc.stringMatching(/^[a-z0-9]{8,20}$/), fc.string(), (before, password, after) => {
      const quote = quoteOf(before + password + after, {
        spec: { ContainerSpec: { Env: [`DB_PASSWORD=${password}`] } },
      })
      expect(JSON.stringify(quote)).not.toContain(password)
    }),
  )
})

it.each([
  '{"user":"shop","password":"tr0ub4dor"}',
  "db:5432:shop:shop:tr0ub4dor",
  "STRIPE=tr0ub4dor",
  "requirepass tr0ub4dor",
  "<password>tr0ub4dor</password>",
])("a value is removed that is only a part of the secret %s", (content) => {
  const secrets = [{ id: "1", spec: { Name: "key", Labels: {}, Data: btoa(content) } }]
  expect(quoteOf("shop: bad password tr0ub4dor", { spec: {}, secrets }).Lines).toEqual(["shop: bad password ***"])
})

it("no view passes on an escape sequence from a log, or shows a password that one interrupts", async () => {
  const world = new Troubled()
  const prints = script(String.raw`printf '\e]0;title\a\e[2Jbad \e[31m\e[Khunt\e[m\e[Ker22'; exit 1`, never)
  for (const view of await viewsOf(world, file(`${prints}, environment: [PASSWORD=hunter22]`))) {
    expect(view).toMatch(/(: |\| |")bad \*{3}/)
    expect(view).not.toContain("\x1b")
  }
})

it("the services view has the whole reason of the selected service", async () => {
  const world = new Troubled()
  await world.release(file(server(where("node.labels.disk==ssd"))))
  expect(unwrapped(await world.screen("3"))).toContain(world.problems[0]?.Cause)
})
