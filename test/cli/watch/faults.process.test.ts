import { readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { httpEngine } from "../../../client/connection/http.ts"
import { main } from "../../support/processes.ts"
import { missingTmux } from "../../support/tmux.ts"
import { WatchedSimulation } from "../../support/watched-simulation.ts"

const cannot = missingTmux()

/** What each view shows whatever happens to the cluster. */
const marks: ReadonlyArray<readonly [key: string, texts: ReadonlyArray<string>]> = [
  ["1", ["[1 Cluster]", "manager1", "NODES", "SERVICES"]],
  ["2", ["[2 Raft]", "MANAGERS", "LEADERSHIP"]],
  ["3", ["[3 Services]", "shop_vote", "shop  5 services"]],
  ["4", ["[4 Events]", "KIND"]],
  ["5", ["[5 Time]", "SEED"]],
  ["6", ["[6 Secrets]"]],
  ["9", ["[9 Vol"]],
]

describe.skipIf(cannot !== undefined)("drydock watch while machines break", () => {
  const simulation = new WatchedSimulation()
  const { watch, shows } = simulation

  beforeAll(async () => {
    await simulation.start("faults", 110, 32)
  })

  afterAll(() => simulation.stop())

  const post = (path: string, body?: object) => httpEngine(simulation.host, "test").post(path, body && { body })

  /** Faults one after the other, the first machine's own API being the one that is asked; at the end all is whole. */
  async function breakThings(until: { over: boolean }): Promise<number> {
    const faults = [
      () => post("/drydock/machines/worker1/crash"),
      () => post("/drydock/network/cut", { A: "manager2" }),
      () => post("/drydock/machines/worker2/crash"),
      () => post("/drydock/network/heal"),
      () => post("/drydock/machines/worker1/start"),
      () => post("/drydock/machines/manager3/crash"),
      () => post("/drydock/machines/worker2/start"),
      () => post("/drydock/machines/manager3/start"),
    ]
    let done = 0
    while (!until.over || done % faults.length !== 0) {
      await faults[done % faults.length]?.()
      done++
      await pause(until.over ? 20 : 100)
    }
    return done
  }

  it("shows every view, opens what is in it, and fits every size meanwhile", async () => {
    await watch.type(`node "${main}" --host ${simulation.host} watch --interval 100ms`)
    await shows("[1 Cluster]")
    const until = { over: false }
    const breaking = breakThings(until)
    try {
      for (const [columns, rows] of [
        [110, 32],
        [80, 24],
        [200, 60],
      ] as const) {
        await watch.resize(columns, rows)
        for (const [key, texts] of marks) {
          await watch.keys(key)
          const screen = await shows(...texts)
          expect(screen).not.toMatch(/undefined|NaN|\[object|at .*\.js:\d+/)
          const lines = screen.split("\n")
          expect(lines.slice(rows - 1).join(""), "the last row is never written").toBe("")
          await watch.keys("j", "G", "g")
        }
        // A page over a view, looked at in full; then another one over it.
        // G would stay in the list of problems, so this walks down to the services.
        await watch.keys("1", ..."j".repeat(25), "Enter")
        // Which row is last, and which of its columns fit, depends on the faults so far.
        await shows("[1 Cluster]", "STATE", "esc back")
        await watch.keys("d")
        await shows("▸ID ", "esc back")
        // A view's key closes what lies over another.
        await watch.keys("3", "Enter")
        await shows("[3 Services]", "STATE")
        await watch.keys("y")
        await shows("▸ID: ", "esc back")
        await watch.keys("4", "?")
        await shows("NAVIGATION")
        await watch.keys("q", "/")
        await watch.write("machine")
        await watch.keys("Enter")
        await shows("crashed", "/machine")
        await watch.keys("Escape")
      }
      await watch.keys("C-z")
      await watch.until((screen) => screen.includes("Stopped") && !screen.includes("[4 Events]"))
      await watch.type("fg")
      await shows("[4 Events]")
    } finally {
      until.over = true
      expect(await breaking).toBeGreaterThan(0)
    }
    await watch.keys("1")
    // Whole again: six machines, and none of them down.
    await watch.until((screen) => screen.includes("Nodes: 6 of 6 ready"))
  })

  const isShell = (screen: string) => screen.trimEnd().endsWith("PROMPT>") && !screen.includes("1 Cluster")
  const echoes = async () => {
    await watch.type("clear; stty -a | grep -o ' -\\?echo ' | tr -d ' ' | sed 's/^/tty:/'")
    const screen = await watch.until((shown) => /^tty:-?echo$/m.test(shown))
    expect(screen).toMatch(/^tty:echo$/m)
  }

  /** The process ID of a new screen that shows something. */
  const watching = async (nodeOptions = ""): Promise<number> => {
    const pidFile = join(watch.folder, "pid")
    await watch.type(`sh -c 'echo $$ > ${pidFile}; exec node ${nodeOptions} ${main} --host ${simulation.host} watch'`)
    await shows("[1 Cluster]")
    return Number(readFileSync(pidFile, "utf8"))
  }

  it("q leaves the terminal as it was", async () => {
    await watch.keys("q")
    await watch.until(isShell)
    await echoes()
  })

  it.each(["SIGTERM", "SIGHUP"] as const)("%s leaves the terminal as it was", async (signal) => {
    await watch.type(`echo before-${signal}`)
    process.kill(await watching(), signal)
    const screen = await watch.until(isShell)
    expect(screen).toContain(`before-${signal}`)
    await echoes()
  })

  it("a crash leaves the terminal as it was, and its report on it", async () => {
    const bomb = 'data:text/javascript,process.on("SIGUSR2",()=>{throw new Error("bo"+"om")})'
    process.kill(await watching(`--import '\\''${bomb}'\\''`), "SIGUSR2")
    const screen = await watch.until((shown) => shown.includes("Error: boom") && isShell(shown))
    expect(screen).not.toContain("[1 Cluster]")
    await echoes()
  })

  it("says what to do when there is no cluster, and leaves the screen alone", async () => {
    await watch.type(`clear; node "${main}" --host unix://${watch.folder}/none.sock watch; echo ended with $?`)
    await shows("cannot reach unix://", "is a cluster running?", "ended with 1")
  })
})
