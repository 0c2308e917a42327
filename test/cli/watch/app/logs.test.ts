import { describe, expect, it, onTestFinished } from "vitest"
import { reduce } from "../../../../cli/watch/app/reduce.ts"
import { render } from "../../../../cli/watch/app/render.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { connectScreen } from "../../../../cli/watch/connection.ts"
import { liveScreen } from "../../../../cli/watch/live.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import { until } from "../../../support/eventually.ts"
import { serveSimulation } from "../../../support/served-simulation.ts"
import { fakeIo } from "../fake-terminal.ts"
import { votingApp } from "../fixture.ts"
import { press } from "./screen.ts"

const start = opening({ size: { columns: 80, rows: 24 }, unicode: true, status: votingApp() })
const opened = press(start, ["3", "l"])

const receive = (state: State, texts: ReadonlyArray<string>, stream = 1): State =>
  reduce(state, { type: "log lines", stream, lines: texts.map((text) => ({ text })) }).state
const numbered = (count: number) => Array.from({ length: count }, (_, i) => `line ${i}`)

/** The text of the log's rows after these keys. */
const rows = (state: State, ...keys: ReadonlyArray<string>) =>
  render(press(state, keys))
    .slice(3, -1)
    .map((line) => plainText(line).slice(4))
    .filter((text) => text !== "")

describe("a log on the screen", () => {
  it("shows its last line until one looks back, and no lines of an earlier log", () => {
    const full = receive(receive(opened, numbered(40)), ["alien"], 9)
    expect(rows(full).at(-1)).toBe("line 39")
    const back = receive(press(full, ["k", "k"]), ["new"])
    expect(rows(back).at(-1)).toBe("line 37")
    expect(rows(back, "g")[0]).toBe("line 0")
    for (const key of ["G", "s", "pagedown"]) expect(rows(receive(press(back, [key]), ["newer"])).at(-1)).toBe("newer")
  })

  it("stands still without autoscroll, also while its oldest lines are dropped", () => {
    const held = press(receive(opened, numbered(5_000)), ["s"])
    const later = receive(held, numbered(100))
    expect(rows(later)).toEqual(rows(held))
    expect(rows(later, "g")[0]).toBe("line 100")
  })

  it("shows the end of a long line by wrapping, or by scrolling sideways", () => {
    const text = `FIRST${"注文".repeat(30)}LAST`
    const long = receive(opened, [text])
    expect(rows(long).join("")).toBe(text)
    expect(rows(long, "w")).toEqual([expect.stringMatching(/^FIRST.*…$/)])
    expect(rows(long, ...Array(9).fill("right"))).toEqual([expect.stringMatching(/注文LAST$/)])
    expect(rows(long, "right", "left")).toEqual(rows(long, "w"))
  })

  it("scrolls through a line that is taller than the screen", () => {
    const text = numbered(350)
      .join("")
      .replaceAll(" ", "-")
      .slice(0, 76 * 38)
    const tall = receive(opened, [text.padEnd(76 * 38, ".")])
    expect([...rows(tall, "ctrl-b"), ...rows(tall, "g", "ctrl-f")].join("")).toContain(text)
  })

  it.for([
    ["error disk", ["ERROR disk"]],
    ["!error", ["GET /ping", "a != b"]],
    ["error !timeout", ["ERROR disk"]],
    ["! GET /ping !error", ["a != b"]],
    ["ping !", ["GET /ping"]],
    ["a != b", ["a != b"]],
  ] as const)("is filtered by /%s", ([filter, expected]) => {
    const log = receive(opened, ["\x1b[31mERROR\x1b[m disk", "error timeout", "GET /ping", "a != b"])
    expect(rows(log, "/", ...filter, "enter")).toEqual(expected)
  })

  it("lists its keys in the footer and in the help", () => {
    expect(render(opened).map(plainText).at(-1)).toMatch(/w wrap.*\/ filter/)
    expect(rows(opened, "?").join()).toContain("scroll sideways")
  })

  it("merges a stack's services by time, with one that has a terminal and one that comes later", async () => {
    const served = await serveSimulation("logs", 10)
    const create = (name: string, script: string, TTY = false) =>
      served.cluster.createService({
        Name: name,
        Labels: { "com.docker.stack.namespace": name.split("_")[0] ?? "" },
        TaskTemplate: { ContainerSpec: { Image: "busybox", Command: ["sh", "-c", `${script}; sleep 1d`], TTY } },
      })
    create("shop_web", "echo one; sleep 20; echo three")
    create("shop_db", "sleep 10; echo two", true)
    create("wiki_web", "echo alien")
    served.cluster.run("30s")

    const { status, engine, managers } = connectScreen({ host: served.hosts.get("manager1") ?? "" })
    const io = fakeIo()
    const screen = await liveScreen({ status, engine: { client: () => engine, remote: false } }, io)
    onTestFinished(async () => {
      screen.stop()
      managers.close()
      await served.close()
    })
    const shown = () => io.stdout.screen.lines().join("\n")

    io.keyboard.write("3L")
    await until(() => shown().includes("3 lines"))
    expect(shown()).toContain(" web.1 │ one\n db.1  │ two\n web.1 │ three\n")

    create("shop_cache", "echo four")
    await until(() => shown().includes("│ four"))
    io.keyboard.write(":logs wiki\rt")
    await until(() => /\d\d:\d\d:\d\d\.\d{3} web\.1 │ alien/.test(shown()))
  })
})
