import { expect, test } from "vitest"
import { Cluster } from "../../../../sim/index.ts"
import { ByHand } from "../../docker/by-hand.ts"

const run = (source: string, body: object = {}) =>
  new ByHand().up("app", "node:22", { Cmd: ["node", "/app.js"], ...body }, { "/app.js": source })
const serving = (host = "0.0.0.0") =>
  `let n = 0; require("http").createServer((_, r) => r.end("visit " + ++n)).listen(3000, "${host}");`

test.for([
  [
    "\nfunction f(user) { return user.name }\nf()",
    /^\/app.js:2\n.*\n *\^\n\nTypeError: Cannot read properties of undefined \(reading 'name'\)\n {4}at f \(\/app.js:2:/,
  ],
  ["let a = 1\nlet b = = 2", /^\/app.js:2\nlet b = = 2\n.*SyntaxError/s],
  ['require("express")', /Cannot find module 'express'\nRequire stack:\n- \/app.js.*MODULE_NOT_FOUND/s],
  ['import "./none.js"', /Cannot find module '\/none.js' imported from \/app.js/],
  ['Promise.reject(new RangeError("late"))', /RangeError: late/],
  ['require("https").get("https://example.test")', /https.get is not simulated/],
  ['fetch("http://example.test")', /fetch failed.*ENETUNREACH/s],
] as const)("a wrong program fails with its stack: %s", ([source, said]) => {
  const engine = run(source)
  expect(engine.log("app")).toMatch(said)
  expect(engine.state("app")).toMatchObject({ Status: "exited", ExitCode: 1 })
})

test("a missing script is an error where all files are known, and not in an image that nobody knows", () => {
  const body = { Cmd: ["node", "server.js"] }
  const engine = new ByHand().up("known", "node", body).up("unknown", "shop/api", body)
  expect(engine.log("known")).toContain("Cannot find module '/server.js'")
  expect(engine.log("unknown")).toContain("not simulated")
  expect(engine.state("unknown")?.Status).toBe("running")
})

test("an idle server is never woken, and one on loopback is unreachable from other containers", () => {
  for (const [host, answer] of [
    ["0.0.0.0", "visit 2"],
    ["localhost", "refused"],
  ]) {
    const engine = run(serving(host)).up("client", "alpine", { Cmd: ["sleep", "inf"] })
    expect(engine.engine.nextWake()).toBeUndefined()
    expect(engine.sh("app", "curl -s localhost:3000")).toBe("visit 1")
    expect(engine.sh("client", `wget -qO- ${engine.state("app")?.Addresses?.[0]?.IPAddress}:3000`)).toContain(answer)
  }
})

test.for([
  ["", 137],
  ['process.on("SIGTERM", () => process.exit(5))', 5],
] as const)("as PID 1, a program reacts to SIGTERM only with a handler: %s", ([handler, ExitCode]) => {
  const engine = run(serving() + handler)
  engine.send({ op: "stop", containerId: "app", grace_ms: 10_000 })
  engine.pass(11_000)
  expect(engine.state("app")).toMatchObject({ ExitCode })
})

test.for([
  "for (;;);",
  "(function again() { Promise.resolve().then(again) })()",
  '/(a+)+$/.test("a".repeat(99) + "!")',
])("an endless loop takes its share of the CPU and no more: %s", (source) => {
  const engine = run(source, { HostConfig: { NanoCpus: 2e7 } })
  expect(engine.sh("app", "echo still here")).toBe("still here\n")
  expect(engine.engine.kernel("app")?.cpuTime(engine.now())).toBeGreaterThan(40)
  expect(engine.engine.kernel("app")?.cpuTime(engine.now())).toBeLessThan(70)
})

test.for([32 * 2 ** 20, 0])("a program that eats memory is killed, with a limit of %d", (Memory) => {
  const engine = run("for (const all = []; ; ) all.push(Buffer.alloc(1e6))", { HostConfig: { Memory } })
  expect(engine.state("app")).toMatchObject({ ExitCode: 137, OOMKilled: true })
})

test.for([1, "abc"])("a program that fills buffers with %j soon reaches its memory limit", (value) => {
  const filled = (size: number) => `Buffer.alloc(${size}, ${JSON.stringify(value)})`
  const source = `console.log(${filled(11)}.toString("hex")); for (const all = []; ; ) all.push(${filled(1e7)})`
  const engine = run(source, { HostConfig: { Memory: 50 * 2 ** 20 } })
  expect(engine.log("app")).toContain(Buffer.alloc(11, value).toString("hex"))
  expect(engine.state("app")).toMatchObject({ ExitCode: 137, OOMKilled: true })
})

test.for(["bytearray(1024 ** 3)", '"x" * 200_000_000'])("Python that takes too much at once is killed: %s", (taken) => {
  const Cmd = ["python", "-c", `try: held = ${taken}\nexcept MemoryError: print("caught")`]
  const engine = new ByHand().up("app", "python", { Cmd, HostConfig: { Memory: 100 * 2 ** 20 } })
  expect(engine.state("app")).toMatchObject({ ExitCode: 137, OOMKilled: true })
  expect(engine.log("app")).toBe("")
})

function chatter(seed: string) {
  const cluster = new Cluster({ seed, managers: 1, workers: 2 })
  const service = (source: string, host: string, replicas: number) => ({
    image: "node",
    command: ["node", "-e", source],
    deploy: { replicas, placement: { constraints: [`node.hostname==${host}`] } },
  })
  const services = {
    dice: service(
      'net.createServer((s) => s.on("data", () => s.write(Math.random() + " " + crypto.randomUUID() + "\\n"))).listen(7)',
      "worker1",
      1,
    ),
    player: service(
      'const s = net.connect(7, "dice").on("data", (d) => fs.appendFileSync("/heard", Date.now() + " " + d)); setInterval(() => s.write("?"), 500)',
      "worker2",
      1,
    ),
  }
  cluster.deploy({ text: JSON.stringify({ services }) }, "game")
  cluster.converge()
  cluster.run(15_000)
  return {
    cluster,
    heard: () =>
      cluster
        .running("game_player")
        .map((task) => cluster.exec(task, "cat /heard").stdout)
        .join(),
  }
}

test("programs on two hosts talk the same way for the same seed, and not during a partition", () => {
  const { cluster, heard } = chatter("one")
  const first = heard()
  expect(first).toMatch(/^(\d+ 0\.\d+ [\w-]{36}\n){10,}$/)
  expect(chatter("one").heard()).toBe(first)
  expect(chatter("two").heard()).not.toContain(first.split(" ")[1])
  cluster.cut("worker1", "worker2")
  // What was under way arrives.
  cluster.run(100)
  const before = heard()
  cluster.run(5_000)
  expect(heard()).toBe(before)
  cluster.heal()
  cluster.run(2_000)
  expect(heard().length).toBeGreaterThan(before.length)
})
