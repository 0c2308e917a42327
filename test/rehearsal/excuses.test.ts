import * as Schema from "effect/Schema"
import { describe, expect, it } from "vitest"
import { EarlierScenarios } from "../../rehearsal/baseline.ts"
import { withAcceptances, withBaseline } from "../../rehearsal/excuses.ts"
import { examine, verdictOf } from "../../rehearsal/finding.ts"
import { subjectsOf } from "../../rehearsal/play.ts"
import { app, opened, optionsOf } from "./opened.ts"

describe("a baseline or an acceptance", () => {
  const options = optionsOf(
    app(
      "image: a/b, command: serve --host 127.0.0.1, ports: [80]",
      "x-rehearsal: { accept: [{ finding: listens-on-loopback, service: [app], reason: soon, until: 2027-01-31 }] }",
    ),
  )
  const found = subjectsOf(options, [])
    .flatMap(examine)
    .filter(({ level }) => level === "problem")
    .map((one) => ({ ...one, file: "", position: { line: 1, column: 1 } }))

  it("lets an accepted finding pass until its date, and reports an expired or unused acceptance", () => {
    const judged = (findings: typeof found, today: string) =>
      withAcceptances(findings, options.accept ?? [], today).map((one) => `${one.id} ${verdictOf(one)}`)
    expect(judged(found, "2027-01-31")).toEqual(["listens-on-loopback accepted"])
    expect(judged(found, "2027-02-01")).toEqual(["listens-on-loopback problem", "stale-acceptance problem"])
    expect(judged([], "2027-01-01")).toEqual(["stale-acceptance problem"])
  })

  it("refuses an acceptance without a reason, or of an unknown finding", () => {
    const accepting = (keys: string) => () =>
      opened(app("image: a", `x-rehearsal: { accept: [{ service: app, ${keys} }] }`))
    expect(accepting("finding: one-node")).toThrow("reason")
    expect(accepting("finding: one-nod, reason: a")).toThrow("did you mean one-node?")
  })

  it("knows a finding by its ID, or by its theme in a report of 0.2.0", () => {
    const verdicts = (name: object) => {
      const findings = [{ ...name, service: "app", level: "problem", harm_ms: found[0]?.harm_ms }]
      return withBaseline(found, Schema.decodeUnknownSync(EarlierScenarios)({ findings }).findings).map(verdictOf)
    }
    const names = [{ id: "listens-on-loopback" }, { theme: "listens on loopback" }, { id: "one-node" }]
    expect(names.flatMap(verdicts)).toEqual(["known", "known", "problem"])
  })

  it("lets pass what the baseline has, unless it has become much worse", () => {
    const against = (change: object) =>
      withBaseline(
        found,
        found.map((one) => ({ ...one, ...change })),
      ).map(verdictOf)
    expect(against({ level: "note", proposal: undefined })).toEqual(["problem"])
    expect([{}, { harm_ms: 1_000 }, { service: "other" }, { accepted: "then" }].flatMap(against)).toEqual([
      "known",
      "problem",
      "problem",
      "problem",
    ])
  })
})
