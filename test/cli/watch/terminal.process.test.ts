import { afterAll, beforeAll, describe, expect, it } from "vitest"
import * as api from "../../../client/api/index.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { main } from "../../support/processes.ts"
import { missingTmux } from "../../support/tmux.ts"
import { WatchedSimulation } from "../../support/watched-simulation.ts"

const cannot = missingTmux()

/** A simulated cluster in one terminal, its screen in another, keys as a user types them: every view, while things break. */
describe.skipIf(cannot !== undefined)("drydock watch in a real terminal", () => {
  const simulation = new WatchedSimulation()
  const { watch, shows } = simulation

  beforeAll(async () => {
    await simulation.start("terminal", 100, 30)
    await watch.type(`node "${main}" --host ${simulation.host} watch --interval 100ms`)
    await shows("[1 Cluster]")
  })

  afterAll(() => simulation.stop())

  /** Waits for a dry run with these texts, and accepts it. */
  async function confirm(...texts: ReadonlyArray<string>): Promise<void> {
    await shows("y yes", ...texts)
    await watch.keys("y")
    await watch.until((screen) => !screen.includes("y yes"))
  }

  async function command(line: string): Promise<void> {
    await watch.keys(":")
    await watch.type(line)
  }

  it("shows the cluster, and a node that is drained once that is confirmed", async () => {
    await shows("✓ all tasks run", "worker3", "6/6 tasks")
    // Until a row is chosen, the cursor is on the first one, which may be a warning.
    await watch.keys("Right", "Left", "G")
    await shows("▸● worker3")
    await watch.keys("D")
    await shows("Dry run", "stop   shop_db.1", "Drain worker3? y yes  n no")
    await watch.keys("n")
    await watch.until((screen) => !screen.includes("y yes"))
    await watch.keys("D")
    await confirm()
    await watch.until((screen) => /○ worker3 +worker +drained/.test(screen))
    await shows("because its volume shop_db-data had to leave worker3")
    await watch.keys("w")
    await watch.until((screen) => /worker3 why/.test(screen) && /was drained at \d\d:\d\d:\d\d by /.test(screen))
    await watch.keys("Escape")
    await shows("LATEST EVENTS")
    await watch.keys("P")
    await confirm()
    await watch.until((screen) => /‖ worker3 +worker +paused/.test(screen))
    await watch.keys("A")
    await confirm()
    await watch.until((screen) => /● worker3 +worker +ready/.test(screen))
  })

  it("shows in the Raft view how another manager takes over when the leader is cut off", async () => {
    await watch.keys("2")
    const before = await shows("[2 Raft]", "LEADERSHIP", "leader")
    const leader = /◆ (manager\d)/.exec(before)?.[1] ?? ""
    const down = Array.from({ length: Number(leader.at(-1)) - 1 }, () => "j")
    await watch.keys("g", ...down, "x")
    await shows(`Cut off ${leader} from all other machines?`)
    await watch.keys("y")
    await watch.until((screen) => {
      const led = [...screen.matchAll(/◆ (manager\d)/g)].map((found) => found[1])
      return led.some((name) => name !== leader) && /leads in term [2-9]/.test(screen)
    })
    await watch.keys("h", "y")
    await shows("all machines are reconnected")
  })

  it("scales a service, opens its tasks, and one of them in full", async () => {
    await watch.keys("3", "/")
    await watch.type("vote")
    await shows("shop_vote", "/vote")
    await watch.keys("S", "BSpace", "5", "Enter")
    await shows("shop_vote is scaled to 5", "5/5")
    await watch.keys("Enter")
    await shows("shop_vote.5", "STATE")
    await watch.keys("Enter")
    await shows("describe", "Status.State")
    await watch.keys("Escape")
    await shows("STATE")
    await watch.keys("y")
    await shows("yaml", "DesiredState: running")
    await watch.keys("Escape")
  })

  it("follows the logs of a service", async () => {
    const engine = httpEngine(simulation.host, "test")
    const ContainerSpec = { Image: "busybox", Command: ["sh", "-c", "echo ahoy; exec sleep 1d"] }
    const body = { Name: "chatter", TaskTemplate: { ContainerSpec }, Mode: { Replicated: { Replicas: 1 } } }
    await engine.post("/services/create", { body })
    await watch.keys("3", "Escape")
    await shows("■ chatter")
    await watch.keys(":")
    await watch.type("logs chatter")
    await shows("chatter logs", "ahoy")
    await watch.keys("Escape")
  })

  it("opens a shell in a task on another node, and comes back when it exits", async () => {
    await watch.keys("3", "/")
    await watch.type("chatter")
    await watch.until((screen) => /▸■ chatter .* 1\/1/.test(screen))
    await watch.keys("s")
    await shows("Shell in chatter.1 on ", "Type exit to return.")
    await watch.type("echo $((6*7)) is the answer")
    await shows("42 is the answer")
    await watch.type("exit 3")
    await shows("[3 Services]", "exited with code 3")
    await watch.keys("1")
    await watch.until((screen) => /worker1 +worker +ready +\d+% +\S+\/8G/.test(screen))
  })

  it("lists secrets, configs, networks and volumes with their users, and removes only what is unused", async () => {
    const engine = httpEngine(simulation.host, "test")
    await engine.post("/secrets/create", { body: { Name: "token", Data: btoa("tomato") } })
    await engine.post("/configs/create", { body: { Name: "motd", Data: btoa("good morning") } })
    await watch.keys("7")
    await shows("▸motd")
    await watch.keys("Enter")
    await shows("good morning")
    await watch.keys("9")
    await watch.until((screen) => /shop_db-data .* shop_db$/m.test(screen))
    await watch.keys("8", "/")
    await watch.type("backend")
    await shows("▸shop_backend")
    await watch.keys("X")
    await shows("shop_backend cannot be removed: it is used by shop_db")
    await watch.keys("y", "n", "6")
    await shows("▸token")
    await watch.keys("y")
    expect(await shows("Name: token")).not.toContain(btoa("tomato"))
    await watch.keys("Escape")
    await shows("USED BY")
    await watch.keys("X")
    await confirm("Remove secret token?")
    await shows("no secrets yet")
  })

  it("updates an image, rolls back and restarts, each after its dry run", async () => {
    const engine = httpEngine(simulation.host, "test")
    const template = async () => (await api.inspectService(engine, "shop_redis")).Spec.TaskTemplate
    await command("rollback shop_redis")
    await shows("shop_redis has no previous version", "n cancel")
    await watch.keys("n")
    await command("image shop_redis redis:7")
    await shows("Image: redis:alpine -> redis:7", "would start")
    expect((await template()).ContainerSpec?.Image).toMatch(/^redis:alpine/)
    await confirm()
    await shows("updating shop_redis to redis:7")
    expect((await template()).ContainerSpec?.Image).toMatch(/^redis:7@sha256:/)
    await command("rollback shop_redis")
    await confirm("Image: redis:7 -> redis:alpine")
    await shows("rolling back shop_redis")
    expect((await template()).ContainerSpec?.Image).toMatch(/^redis:alpine/)
    await command("restart shop_redis")
    await confirm("Restart all tasks of shop_redis?")
    await shows("restarting shop_redis")
    expect((await template()).ForceUpdate).toBe(1)
  })

  it("does not apply a dry run that someone else's change has made wrong, and removes a service", async () => {
    const engine = httpEngine(simulation.host, "test")
    await command("restart shop_worker")
    await shows("y yes")
    const { ID, Version, Spec } = await api.inspectService(engine, "shop_worker")
    await api.updateService(engine, ID, { query: { version: Version.Index }, body: { ...Spec, Labels: { by: "ann" } } })
    await confirm()
    await shows("nothing was done: it was changed by someone else")
    await command("remove shop_worker")
    await confirm("0 tasks would start and 1 would stop.")
    await shows("removed service shop_worker")
    expect((await api.listServices(engine)).map(({ Spec }) => Spec.Name)).not.toContain("shop_worker")
  })

  it("switches views with the mouse", async () => {
    const column = ((await watch.screen()).split("\n")[1] ?? "").indexOf("Raft") + 1
    await watch.write(`\u001b[<0;${column};2M\u001b[<0;${column};2m`)
    await shows("[2 Raft]", "ENTRY")
  })

  it("filters events", async () => {
    await watch.keys("4")
    await shows("[4 Events]")
    await watch.keys("/")
    await watch.type("raft")
    await watch.until((screen) => screen.includes("leads in term") && !screen.includes("chatter"))
    await watch.keys("Escape")
  })

  it("pauses time, steps it and quickens it", async () => {
    await watch.keys("5", "Space")
    await shows("paused")
    const at = async () => /NOW +([\d:.]+)/.exec(await watch.screen())?.[1]
    const stood = await at()
    await watch.keys(",")
    await watch.until((screen) => /NOW +([\d:.]+)/.exec(screen)?.[1] !== stood)
    await watch.keys("Space")
    await shows("1x real time")
    for (const [key, speed] of [
      ["+", 2],
      ["+", 4],
      ["-", 2],
      ["-", 1],
    ] as const) {
      await watch.keys(key)
      await shows(`${speed}x real time`, `speed ${speed}x`)
    }
  })

  it("crashes a machine and starts it again by the palette", async () => {
    await watch.keys("1", ":")
    await watch.type("crash worker1")
    await shows("Crash worker1?")
    await watch.keys("y")
    await shows("worker1 crashed")
    await watch.keys(":")
    await watch.type("start worker1")
    await watch.keys("y")
    await shows("worker1 started")
  })

  it("has help, fits itself to another size, and never fills the last row", async () => {
    await watch.keys("?")
    await shows("NAVIGATION", "SIMULATED CLUSTERS")
    await watch.keys("Escape")
    for (const [columns, rows] of [
      [60, 18],
      [160, 45],
      [80, 24],
    ] as const) {
      await watch.resize(columns, rows)
      const lastRow = (screen: string): string | undefined => screen.split("\n")[rows - 1]
      await watch.until(
        (screen) => screen.includes("? help") && !lastRow(screen) && Boolean(screen.split("\n")[rows - 2]),
      )
    }
  })

  it("gives the terminal back on ctrl-Z, comes back with fg, and leaves it clean with q", async () => {
    await watch.keys("C-z")
    await watch.until((screen) => screen.includes("Stopped") && !screen.includes("[1 Cluster]"))
    await watch.type("echo shell works")
    await shows("shell works")
    await watch.type("fg")
    await shows("[1 Cluster]")
    await watch.keys("q")
    await watch.until((screen) => screen.trimEnd().endsWith("PROMPT>") && !screen.includes("[1 Cluster]"))
    await watch.type("echo typed text shows; stty -a | grep -o ' -\\?echo '")
    const screen = await shows("typed text shows")
    expect(screen).not.toContain("-echo")
  })

  it("leaves it clean when the process ends by a signal, too", async () => {
    await watch.type(`node "${main}" --host ${simulation.host} watch & sleep 0.1; fg`)
    await shows("[1 Cluster]")
    await watch.keys("C-c")
    await watch.until((screen) => screen.trimEnd().endsWith("PROMPT>") && !screen.includes("[1 Cluster]"))
  })
})
