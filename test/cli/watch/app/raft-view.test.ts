import { describe, expect, it } from "vitest"
import { measured } from "../../../../cli/watch/app/rates.ts"
import { reduce } from "../../../../cli/watch/app/reduce.ts"
import { render } from "../../../../cli/watch/app/render.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import { electionEvent } from "../../../../nodes/manager/watch/store-events.ts"
import type { ClusterStatus, ManagerView, MessageView } from "../../../../nodes/protocol/status.ts"
import { now } from "../fixture.ts"
import { troubled } from "./screen.ts"

const size = { columns: 100, rows: 30 }

const status = (more: Partial<ClusterStatus>, managers: Readonly<Record<string, Partial<ManagerView>>> = {}) => {
  const before = troubled()
  return {
    ...before,
    managers: before.managers.map((manager) => ({ ...manager, ...managers[manager.name] })),
    ...more,
  }
}

const shown = (of: ClusterStatus, at: Partial<State["size"]> = {}): ReadonlyArray<string> =>
  render(opening({ size: { ...size, ...at }, unicode: true, status: of, view: "raft" })).map(plainText)

const lineWith = (lines: ReadonlyArray<string>, text: string): string => lines.find((line) => line.includes(text)) ?? ""

const message = (more: Partial<MessageView>): MessageView => ({
  from: "manager1",
  to: "manager2",
  type: "append",
  term: 4,
  text: "#319-320, commit #318",
  sentAt: now - 2,
  arrivesAt: now + 2,
  ...more,
})

describe("the Raft view", () => {
  it("shows the time left on a manager's timer, as a bar and a number", () => {
    const lines = shown(
      status(
        {},
        { manager1: { timer: { left_ms: 75, of_ms: 150 } }, manager2: { timer: { left_ms: 900, of_ms: 1_200 } } },
      ),
    )
    expect(lineWith(lines, "◆ manager1")).toContain("▰▰▰▱▱▱   75ms")
    expect(lineWith(lines, "○ manager2")).toContain("▰▰▰▰▰▱  900ms")
    expect(lineWith(lines, "✗ manager3")).not.toContain("▱")
  })

  it("shows a candidate's votes, and which managers are cut off from each other", () => {
    const lines = shown(
      status(
        {},
        {
          manager1: { cutFrom: ["manager2", "manager3"] },
          manager2: { role: "candidate", votes: { granted: 1, needed: 2 }, cutFrom: ["manager1"] },
        },
      ),
    )
    expect(lineWith(lines, "◈ manager2")).toMatch(/candidate 1\/2 .* manager1 /)
    expect(lineWith(lines, "◆ manager1")).toMatch(/leader .* all /)
  })

  it("knows no lag of a member that has never answered", () => {
    const { followers = [] } = troubled().managers[0] ?? {}
    const unheard = followers.map((follower) => (follower.id === 3 ? { ...follower, match: 0 } : follower))
    const lines = shown(status({}, { manager1: { followers: unheard } }))
    expect(lineWith(lines, "✗ manager3")).toMatch(/ \? +30s ago/)
  })

  it("shows each message in flight with its sender, receiver, arrival time, type, term and content", () => {
    const messages = [
      message({ arrivesAt: now + 1, sentAt: now - 3 }),
      message({ from: "manager2", to: "manager1", type: "vote-reply", text: "granted", sentAt: now }),
      message({ type: "forward", text: "service.create" }),
    ]
    const lines = shown(status({ messages }))
    expect(lineWith(lines, "append ")).toBe(
      " manager1 ──────●──→ manager2   1ms  append         t4  #319-320, commit #318",
    )
    expect(lineWith(lines, "vote-reply")).toContain("manager2 ●────────→ manager1   2ms  vote-reply     t4  granted")
    expect(lineWith(lines, "forward ")).toContain("service.create")
    const many = shown(status({ messages: Array.from({ length: 20 }, () => message({})) }))
    expect(lineWith(many, "MESSAGES")).toMatch(/\d+ more in flight/)
    expect(many.filter((line) => line.includes("●──")).length).toBeLessThan(9)
  })

  it.each(["read-index-reply", "heartbeat-reply", "pre-vote-reply", "vote"])(
    "keeps the type %s apart from its term, however high that is",
    (type) => {
      const lines = shown(status({ messages: [message({ type, term: 12_345, text: "words" })] }))
      expect(lineWith(lines, "words")).toMatch(new RegExp(`ms  ${type} +t12345 words$`))
    },
  )

  it("keeps the logs apart where terms and entries are large", () => {
    const log = [{ index: 9, term: 1_234, kind: "command", bytes: 1_234_567 } as const]
    const managers = { manager1: { log, lastIndex: 9 }, manager2: { log, lastIndex: 9 } }
    const line = shown(status({}, managers), { columns: 80 }).find((text) => text.startsWith(" 9 ")) ?? ""
    expect(line.trim().split(/ {1,}(?=✓)/)).toHaveLength(3)
  })

  it("says what each entry did, and names both versions where logs disagree", () => {
    const entry = (term: number, summary: string) => [{ index: 9, term, kind: "command", bytes: 5, summary } as const]
    const managers = {
      manager1: { log: entry(4, "update service web"), lastIndex: 9 },
      manager2: { log: entry(3, "create secret key"), lastIndex: 9 },
    }
    expect(lineWith(shown(status({}, managers)), "update service")).toMatch(
      /t4: update service web; t3: create secret key$/,
    )
  })

  const cut = ["manager2", "manager3"]
  const standing = { votes: { granted: 1, needed: 2 }, cutFrom: ["manager1"] }
  it.each([
    ["all is well", {}],
    ["one is cut off", { manager1: { cutFrom: cut } }],
    [
      "one is cut off and stands for election",
      { manager1: { cutFrom: cut }, manager2: { role: "candidate", ...standing } },
    ],
    ["one asks whether it may stand", { manager2: { role: "pre-candidate", ...standing } }],
  ] as const)("says on 80 columns who is cut off and who voted for whom when %s", (_, managers) => {
    const [heading = ""] = shown(status({}, managers), { columns: 80 }).filter((line) => line.includes("MANAGERS"))
    expect(heading).toMatch(/ROLE .* TERM .*VOTE/)
    if (Object.keys(managers).length > 0) expect(heading).toContain("CUT OFF")
  })

  it.each([
    ["while it has a quorum", {}, "manager1 leads in term 4  for 9s", false],
    ["not after its crash", { manager1: { running: false } }, "manager1 led in term 4", true],
    [
      "not without a quorum",
      { manager2: { running: false }, manager3: { running: false } },
      "manager1 led in term 4",
      true,
    ],
  ] as const)("says that the last winner leads: %s", (_, managers, line, isLeaderless) => {
    const events = [electionEvent(now - 20_000, "manager2", 3), electionEvent(now - 9_000, "manager1", 4)]
    const healthy = { manager1: { running: true }, manager2: { running: true }, manager3: { running: true } }
    const lines = shown(status({ events }, { ...healthy, ...managers }))
    expect(lineWith(lines, "in term 4").trim().slice("00:00:00  ".length)).toBe(line)
    expect(lineWith(lines, "in term 3")).toContain("manager2 led in term 3")
    expect(lineWith(lines, "LEADERSHIP").includes("no leader now")).toBe(isLeaderless)
  })

  it("keeps everything below in its place, however many messages there are", () => {
    const placeOf = (messages: ReadonlyArray<MessageView>) =>
      shown(status({ messages })).findIndex((line) => line.includes("LEADERSHIP"))
    expect(placeOf([])).toBe(placeOf([message({}), message({})]))
    expect(lineWith(shown(status({ messages: [] })), "no messages in flight")).not.toBe("")
  })

  it("shows message rates for a real cluster, whose single messages are not visible", () => {
    const sent = (appends: number, heartbeats: number) => ({ appends, heartbeats, entries: appends * 2, snapshots: 0 })
    const { simulation: _, ...first } = status({}, { manager1: { sent: sent(10, 100) } })
    const state = opening({ size, unicode: true, status: first, view: "raft" })
    expect(lineWith(render(state).map(plainText), "MESSAGES")).toBe("")
    const { simulation: __, ...second } = status({ now: now + 2_000 }, { manager1: { sent: sent(13, 127) } })
    const later = reduce(state, { type: "status", status: second }).state
    expect(lineWith(render(later).map(plainText), "MESSAGES")).toBe(
      " MESSAGES  manager1 sends 14 heartbeats/s, 1.5 appends/s, 3 entries/s",
    )
  })

  it("computes no rate from too short an interval, or after a process has restarted", () => {
    const counting = (at: number, heartbeats: number) =>
      status({ now: at }, { manager1: { sent: { appends: 0, entries: 0, heartbeats, snapshots: 0 } } })
    const first = measured(undefined, counting(now, 50))
    expect(measured(first, counting(now + 900, 60))).toBe(first)
    expect(measured(first, counting(now + 1_500, 3)).perSecond.size).toBe(0)
    expect(measured(first, counting(now - 1, 3)).perSecond.size).toBe(0)
  })
})
