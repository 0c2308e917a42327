import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { chosenItem, itemsOf, pageOf } from "../../../../cli/watch/app/items.ts"
import { commandsFor } from "../../../../cli/watch/app/palette.ts"
import { reduce } from "../../../../cli/watch/app/reduce.ts"
import { render } from "../../../../cli/watch/app/render.ts"
import type { Effect } from "../../../../cli/watch/app/state.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import { largeCluster, manager, votingApp } from "../fixture.ts"
import { press, troubled } from "./screen.ts"

const size = { columns: 80, rows: 24 }
/** Without the list of problems, so that the cursor starts on the first node. */
const start = (): State => opening({ size, unicode: true, status: { ...troubled(), problems: [] } })
const real = (): State => {
  const { simulation: _, ...status } = start().status
  return opening({ size, unicode: true, status })
}

/** What the last of these keys has done in the world. */
function effectsOf(state: State, ...keys: ReadonlyArray<string>): ReadonlyArray<Effect> {
  const last = keys.at(-1) ?? ""
  return reduce(press(state, keys.slice(0, -1)), { type: "key", key: last }).effects
}

const name = (state: State): string | undefined => {
  const item = chosenItem(state)
  if (item?.type === "node") return item.node.name
  if (item?.type === "manager") return item.manager.name
  return item?.type === "service" ? item.service.name : item?.words
}

describe("navigation", () => {
  it("1 to 5 and tab go through the views", () => {
    expect(["1", "2", "3", "4", "5"].map((key) => press(start(), [key]).view)).toEqual([
      "cluster",
      "raft",
      "services",
      "events",
      "time",
    ])
    expect(press(start(), ["9", "tab"]).view).toBe("stacks")
    expect(press(start(), ["0", "tab"]).view).toBe("cluster")
  })

  it("j and k go through the nodes and on to the services; right and left jump between the two", () => {
    expect(name(start())).toBe("manager1")
    expect(name(press(start(), ["j"]))).toBe("manager2")
    expect(name(press(start(), ["j", "k"]))).toBe("manager1")
    expect(name(press(start(), ["G"]))).toBe("worker3")
    expect(name(press(start(), ["G", "j"]))).toBe("voting_vote")
    expect(name(press(start(), ["right"]))).toBe("voting_vote")
    expect(name(press(start(), ["right", "left"]))).toBe("manager1")
  })

  it("the cursor starts on the worst problem, whose keys act on its subject", () => {
    const state = opening({ size, unicode: true, status: troubled() })
    expect(name(state)).toMatch(/^voting_worker has failed/)
    expect(effectsOf(state, "R")).toMatchObject([{ change: { type: "restart", name: "voting_worker" } }])
    expect(effectsOf(state, "G", "D")).toMatchObject([{ change: { to: "drain", name: "worker3" } }])
    expect(name(press(state, ["G", "j"]))).toBe("manager1")

    const row = render(state).findIndex((line) => plainText(line).includes("● manager2"))
    expect(name(reduce(state, { type: "click", column: 5, row }).state)).toBe("manager2")
  })

  it("g and G go to the ends of a list, and no key goes beyond", () => {
    expect(name(press(start(), ["3", "G"]))).toBe("agent")
    expect(name(press(start(), ["3", "G", "j", "g", "k"]))).toBe("voting_db")
  })

  it("the selection stays on its item when the rows above it change", () => {
    const chosen = press(start(), ["3", "G", "k"])
    const status = votingApp({ services: votingApp().services.filter(({ Spec }) => Spec.Name !== "voting_db") })
    expect(name(reduce(chosen, { type: "status", status }).state)).toBe("voting_worker")
  })

  it("the selection moves to a nearby item when its own is removed", () => {
    const chosen = press(start(), ["3", "G"])
    const status = votingApp({ services: votingApp().services.slice(0, 2) })
    expect(name(reduce(chosen, { type: "status", status }).state)).toBe("voting_redis")
    expect(chosenItem(reduce(chosen, { type: "status", status: votingApp({ services: [] }) }).state)).toBeUndefined()
  })

  it("enter opens, esc goes back", () => {
    const opened = press(start(), ["3", "enter"])
    expect(pageOf(opened)).toMatchObject({ type: "service", name: "voting_db" })
    expect(itemsOf(opened).map(({ type }) => type)).toEqual(["task"])
    const deeper = press(opened, ["enter"])
    expect(pageOf(deeper)).toMatchObject({ type: "text", name: "voting_db.1 describe" })
    expect(press(deeper, ["esc", "esc"]).pages).toEqual([])
  })

  it("y shows the object as YAML, and d as one line per field", () => {
    expect(itemsOf(press(start(), ["y"])).map(({ words }) => words)).toContain("  Availability: active")
    expect(itemsOf(press(start(), ["d"])).map(({ words }) => words.replace(/\s+/, " "))).toContain(
      "Spec.Availability active",
    )
  })
})

describe("the mouse", () => {
  /** Clicks on the first place where the screen shows a text. */
  function click(state: State, text: string): State {
    const lines = render(state).map(plainText)
    const row = lines.findIndex((line) => line.includes(text))
    return reduce(state, { type: "click", row, column: lines[row]?.indexOf(text) ?? -1 }).state
  }

  it.each([size, { columns: 160, rows: 50 }])("selects a row, opens it, and switches views at %j", (size) => {
    const selected = click({ ...start(), size }, "voting_redis  ")
    expect(name(selected)).toBe("voting_redis")
    expect(pageOf(click(selected, "voting_redis  "))).toMatchObject({ type: "service", name: "voting_redis" })
    expect(click(selected, "Raft").view).toBe("raft")
    expect(click(selected, "? help").help).toBe(true)
  })

  it("does not move a long list under the pointer", () => {
    const before = opening({ size, unicode: true, status: largeCluster(100, 100) })
    const rowOf = (state: State) => render(state).findIndex((line) => plainText(line).includes(" node6 "))
    expect(rowOf(click(before, "node6 "))).toBe(rowOf(before))
  })

  it("answers a question, and does nothing else while one is open", () => {
    const asked = press(start(), ["c"])
    expect(click(asked, "Raft")).toBe(asked)
    expect(click(asked, "n no").prompt).toBeUndefined()
  })
})

describe("why", () => {
  const asking = press(start(), ["G", "w"])
  const words = (state: State) => itemsOf(state).map((item) => item.words)

  it("asks about what is selected, and shows the answer", () => {
    expect(effectsOf(start(), "G", "w")).toEqual([{ type: "why", id: "node-worker3", request: 1 }])
    expect(effectsOf(start(), "3", "enter", "w")).toMatchObject([{ id: "task-db-1-running" }])
    expect(words(reduce(asking, { type: "why", request: 1, answer: { lines: ["because"] } }).state)).toEqual([
      "because",
    ])
  })

  it("keeps the recent events of its subject when there is no answer", () => {
    const lines = words(reduce(asking, { type: "why", request: 1, answer: { error: "no leader" } }).state)
    expect(lines[0]).toBe("No explanation: no leader")
    expect(lines.slice(2).every((line) => line.includes("worker3"))).toBe(true)
    expect(lines).toContain("12:02:57  worker3 crashed")
  })
})

describe("the filter", () => {
  it("narrows the list while one types, stays with enter and goes with esc", () => {
    const typed = press(start(), ["3", "/", "v", "o", "t", "e", "enter"])
    expect(itemsOf(typed).map(({ words }) => words.split(" ")[0])).toEqual(["voting_vote"])
    expect(typed.prompt).toBeUndefined()
    expect(itemsOf(press(typed, ["esc"]))).toHaveLength(6)
    expect(itemsOf(press(start(), ["3", "/", "v", "o", "esc"]))).toHaveLength(6)
  })

  it("finds events by their kind and their index in the log", () => {
    expect(itemsOf(press(start(), ["4", "/", "#", "3", "1", "6"]))).toHaveLength(1)
  })
})

describe("acting", () => {
  const shown = (state: State, isRefused = false): State =>
    reduce(state, { type: "dry run", request: state.requests, dryRun: { lines: ["a plan"], isRefused } }).state

  it.each<[keys: ReadonlyArray<string>, change: object]>([
    [["D"], { type: "availability", id: "node-manager1", to: "drain" }],
    [["j", "enter", "P"], { type: "availability", name: "manager2", to: "pause" }],
    [["A"], { type: "availability", to: "active" }],
    [["G", "X"], { type: "remove", kind: "nodes", name: "worker3" }],
    [["3", "G", "R"], { type: "restart", id: "service-agent" }],
    [["3", "G", "U"], { type: "rollback", id: "service-agent" }],
    [["3", "G", "X"], { type: "remove", kind: "services", id: "service-agent" }],
    [["3", "G", "i", "backspace", "8", "enter"], { type: "image", image: "portainer/agent:2.18" }],
    [[...":image agent other:1", "enter"], { type: "image", id: "service-agent", image: "other:1" }],
    [[...":remove agent", "enter"], { type: "remove", id: "service-agent" }],
  ])("%j changes nothing until its dry run is shown and confirmed with y", (keys, change) => {
    expect(effectsOf(start(), ...keys)).toMatchObject([{ type: "dry run", change }])
    const asked = press(start(), keys)
    expect(effectsOf(asked, "y")).toEqual([])
    expect(effectsOf(shown(asked, true), "y")).toEqual([])
    expect(effectsOf(shown(asked), "enter")).toEqual([])
    expect(effectsOf(shown(asked), "n", "y")).toEqual([])
    expect(effectsOf(shown(asked), "y")).toMatchObject([{ type: "apply", change }])
  })

  it("does not take the late dry run of a cancelled change for that of the next", () => {
    const first = press(start(), ["D"])
    const late = { type: "dry run", request: first.requests, dryRun: { lines: [], isRefused: false } } as const
    expect(effectsOf(reduce(press(first, ["n", "j", "D"]), late).state, "y")).toEqual([])
  })

  it("X on a task does not remove its service", () => {
    expect(effectsOf(start(), "3", "enter", "X")).toEqual([])
  })

  it("S asks for the number and takes no other text", () => {
    const asked = press(start(), ["3", "G", "k", "k", "S"])
    expect(asked.prompt).toMatchObject({ type: "scale", name: "voting_vote", text: "3" })
    expect(effectsOf(asked, "backspace", "7", "enter")).toEqual([
      { type: "scale", service: "service-vote", name: "voting_vote", replicas: 7 },
    ])
    expect(effectsOf(asked, "1", "4", "enter")).toMatchObject([{ replicas: 14 }])
    expect(press({ ...asked, prompt: { ...asked.prompt, text: "12" } } as State, ["backspace"]).prompt).toMatchObject({
      text: "1",
    })
    expect(effectsOf(asked, "right", "1", "enter")).toMatchObject([{ replicas: 31 }])
    expect(effectsOf(asked, "x", "enter")).toEqual([])
    expect(press(asked, ["x", "enter"]).message).toMatchObject({ tone: "bad" })
    expect(press(start(), ["3", "G", "S"]).message?.text).toContain("agent is not a replicated service")
  })

  it("c, s, x and h break and repair simulated machines", () => {
    expect(effectsOf(start(), "c", "y")).toMatchObject([{ path: "/drydock/machines/manager1/crash" }])
    expect(effectsOf(start(), "2", "G", "s", "y")).toMatchObject([{ path: "/drydock/machines/manager3/start" }])
    expect(effectsOf(start(), "x", "y")).toMatchObject([{ path: "/drydock/network/cut", body: { A: "manager1" } }])
    expect(effectsOf(start(), "h", "y")).toMatchObject([{ path: "/drydock/network/heal" }])
  })

  it.each(["c", "s", "x", "h"])("the key %s does to nodes in containers what it does to simulated ones", (key) => {
    const containers = opening({ size, unicode: true, status: { ...real().status, containers: {} } })
    expect(effectsOf(containers, key, "y")).toEqual(effectsOf(start(), key, "y"))
    expect(effectsOf(containers, key, "y")).toHaveLength(1)
  })

  it("a real cluster's machines and time are left alone, and it says so", () => {
    for (const key of ["c", "x", "h", " ", ".", "+"]) {
      const { state, effects } = reduce(real(), { type: "key", key })
      expect(effects).toEqual([])
      expect(state.message?.text).toContain("simulated")
      expect(state.prompt).toBeUndefined()
    }
  })

  it("space, the dot and plus pause time, step it and quicken it", () => {
    expect(effectsOf(start(), " ")).toMatchObject([{ path: "/drydock/time", body: { Paused: true } }])
    const paused = opening({
      size,
      unicode: true,
      status: votingApp({ simulation: { seed: "1", speed: 0, started: 0 } }),
    })
    expect(effectsOf(paused, " ")).toMatchObject([{ body: { Paused: false } }])
    expect(effectsOf(start(), ".")).toMatchObject([{ body: { Paused: true, Step: "event" } }])
    expect(effectsOf(start(), "+")).toMatchObject([{ body: { Speed: 2 } }])
    expect(effectsOf(start(), "-")).toMatchObject([{ body: { Speed: 0.5 } }])
  })
})

describe("the palette", () => {
  const type = (text: string) => [":", ...text, "enter"]

  it("offers the keys' actions as named commands", () => {
    expect(press(start(), type("raft")).view).toBe("raft")
    expect(effectsOf(start(), ...type("drain worker1"))).toMatchObject([{ change: { name: "worker1", to: "drain" } }])
    expect(effectsOf(start(), ...type("scale voting_vote 9"))).toMatchObject([{ replicas: 9 }])
    expect(effectsOf(start(), ...type("speed 100"))).toMatchObject([{ body: { Speed: 100 } }])
    expect(effectsOf(start(), ...type("quit"))).toEqual([{ type: "quit" }])
  })

  it("completes commands and names with tab", () => {
    const completed = press(start(), [":", "d", "r", "tab", "w", "tab"])
    expect(completed.prompt).toMatchObject({ text: "drain worker1" })
  })

  it("reports an unknown command, an unknown node and an invalid value", () => {
    expect(press(start(), type("dance")).message).toMatchObject({
      text: expect.stringContaining("unknown command dance"),
    })
    expect(press(start(), type("drain moon")).message).toMatchObject({ text: "no such node: moon" })
    expect(press(start(), type("speed 0")).message?.tone).toBe("bad")
  })
})

describe("logs", () => {
  const opened = press(start(), ["3", "G", "l"])

  it("are followed while they are shown", () => {
    expect(effectsOf(start(), "3", "G", "l")).toEqual([
      { type: "logs", subject: { type: "service", id: "service-agent" }, stream: 1 },
    ])
    expect(effectsOf(opened, "esc")).toEqual([{ type: "unfollow" }])
    expect(effectsOf(opened, "1")).toEqual([{ type: "unfollow" }])
  })
})

describe("the screen's state", () => {
  it("keeps events that a later status no longer lists, and records leader changes separately", () => {
    const event = { at: 1, index: 400, kind: "raft", text: "manager2 leads in term 5" } as const
    const before = start()
    const status = votingApp({ events: [...before.status.events.slice(3), event] })
    const { state } = reduce(before, { type: "status", status })
    expect(state.events).toHaveLength(before.events.length + 1)
    expect(state.leadership.at(-1)).toEqual(event)
  })

  it("shows a notice while the cluster does not respond, until the next status", () => {
    const silent = reduce(start(), { type: "silent", notice: "no answer for 3s" }).state
    expect(silent.notice).toBe("no answer for 3s")
    expect(reduce(silent, { type: "status", status: votingApp() }).state.notice).toBeUndefined()
  })

  it("quits on ctrl-C and suspends on ctrl-Z, also while a prompt or the help is open", () => {
    for (const keys of [[], [":"], ["D"], ["?"]]) {
      expect(effectsOf(start(), ...keys, "ctrl-c")).toEqual([{ type: "quit" }])
      expect(effectsOf(start(), ...keys, "ctrl-z")).toEqual([{ type: "suspend" }])
    }
  })

  it("lets the user select a manager that is not a node of the cluster, and says so", () => {
    const status = votingApp({ nodes: [], managers: [manager("lonely", "candidate")] })
    const state = press(opening({ size, unicode: true, status }), ["2", "enter"])
    expect(state.message?.text).toBe("lonely is not a node of the cluster")
  })
})

it("shows the keys again ten seconds after a message", () => {
  const told = reduce(start(), { type: "told", message: { text: "crashed manager1", tone: "good" } }).state
  const footerAfter = (...steps: ReadonlyArray<number>): string =>
    plainText(
      render(steps.reduce((state, passed_ms) => reduce(state, { type: "passed", passed_ms }).state, told)).at(-1) ?? [],
    )
  expect(footerAfter(0, 9_000)).toContain("crashed manager1")
  expect(footerAfter(0, 9_000, 1_000)).toContain("? help")
})

describe("a read-only screen", () => {
  const keys = Array.from({ length: 95 }, (_, index) => [String.fromCharCode(32 + index)])
  const commands = commandsFor(start()).map(({ name }) => [...`:${name} `, "tab", "enter"])
  const changes = (from: State, pressed: ReadonlyArray<string>): boolean => {
    let state = from
    return pressed.some((key) => {
      const next = reduce(state, { type: "key", key })
      state = next.state
      return next.effects.some(({ type }) => ["dry run", "apply", "scale", "drydock", "shell"].includes(type))
    })
  }

  it("has no key or command that changes anything, wherever the cursor is", () => {
    const moves = fc.array(fc.constantFrom(..."01235j<", "right", "enter"), { maxLength: 3 })
    const state = start()
    const changing = (from: State) => [...keys, ...commands].filter((action) => changes(from, [...action, "enter"]))
    expect(changing(state).length).toBeGreaterThan(20)
    const law = fc.property(moves, (before) => changing(press({ ...state, isReadOnly: true }, before)).length === 0)
    fc.assert(law, { seed: 1, numRuns: 20 })
  })

  it.each(["1", "2", "3", "5", "?"])("does not offer one after the key %s", (key) => {
    const shown = (isReadOnly: boolean) =>
      render(press({ ...start(), isReadOnly }, [key]))
        .map(plainText)
        .join("\n")
    const offer = /c crash|s start|S scale|space pause|node: drain/
    expect(shown(false)).toMatch(offer)
    expect(shown(true)).not.toMatch(offer)
  })
})

it("M and the commands promote and demote ask before they change a role", () => {
  expect(effectsOf(start(), "2", "M")).toMatchObject([{ type: "dry run", change: { type: "role", to: "worker" } }])
  expect(effectsOf(start(), ...":promote worker1", "enter")).toMatchObject([
    { change: { name: "worker1", to: "manager" } },
  ])
  expect(effectsOf(start(), ...":demote worker1", "enter")).toEqual([])
})
