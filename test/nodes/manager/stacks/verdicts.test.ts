// What a waiting command is told about each service. docs/reference/release-reference.md has the exit code of each verdict.

import { describe, expect, it } from "vitest"
import type { ReleaseOutcome, ServiceFailure } from "../../../../core/model/stack.ts"
import { complete } from "../../../../core/work.ts"
import { Judge, type JudgedTask } from "../../../../nodes/manager/stacks/judge.ts"
import { type Subject, supervisedRelease, verdictsOn } from "../../../../nodes/manager/stacks/verdicts.ts"
import type { ShownRelease } from "../../../../nodes/protocol/release.ts"
import type { SeenService } from "../../../../scheduler/condition/condition.ts"
import { at, crashed, lookAt, service, task, updated, waiting } from "./seen.ts"

type Subjects = ReadonlyArray<Subject<JudgedTask>>

const subject = (seen: SeenService, tasks: ReadonlyArray<JudgedTask>, isAsReleased = true): Subject<JudgedTask> => ({
  service: { ...seen, ID: seen.Spec.Name },
  tasks,
  isAsReleased,
})

const release = (Outcome: ReleaseOutcome, more: Partial<ShownRelease> = {}): ShownRelease => ({
  Number: 1,
  Action: "deploy",
  At: at(0),
  Images: {},
  Created: [],
  Updated: [],
  Removed: [],
  Outcome,
  ...more,
})

const failed = (Verdict: ServiceFailure["Verdict"], more: Partial<ReleaseOutcome> = {}): ShownRelease =>
  release({ State: "failed", Failures: [{ Name: "web", Verdict, Reason: "stored" }], ...more })

const awaiting = (Name: string) => release({ State: "deploying" }, { WaitsFor: [{ Name, Reason: "", Kind: "other" }] })

const behind = (Name: string, Service: string) =>
  subject({ ...service({ Name }), Hold: { For: [{ Service, Condition: "service_started" }] } }, [])

const running = [task("running", 0)]
const web = subject(service(), running)
const changed = subject(service(), running, false)
const crashing = subject(service(), [crashed(0, 10), crashed(10, 20), waiting(20)])
const other = subject(service({ Name: "other" }), [task("starting", 0)])

describe("after two minutes, the verdicts that `drydock deploy` gets for", () => {
  it.each<readonly [string, string, Subjects, ShownRelease | undefined]>([
    ["each service by itself", "converged, none", [web, other], undefined],
    ["a service that looks well while the leader waits for it", "none", [web], awaiting("web")],
    ["a service that the leader does not wait for", "converged", [web], awaiting("other")],
    ["a service that looks well after the leader has failed it", "timed out", [web], failed("timed out")],
    ["a service that has failed later and runs", "converged", [web], failed("failed", { State: "failed later" })],
    ["a service's own rollback", "none", [subject(updated("rollback_started"), running)], failed("rolled back")],
    ["one that undoes the release", "rolled back", [web], failed("rolled back", { Undo: { State: "pending" } })],
    ["a service that another deploy has changed", "superseded", [changed], undefined],
    ["a changed service whose release is good", "converged", [changed], release({ State: "good" })],
    [
      "one that its rollback has changed",
      "rolled back",
      [subject(updated("rollback_completed"), [], false)],
      undefined,
    ],
    [
      "a crashing service and the chain behind it",
      "failed, failed, failed, none",
      [crashing, behind("proxy", "api"), behind("api", "web"), other],
      undefined,
    ],
    [
      "a service behind it that the leader waits for",
      "failed, none",
      [crashing, behind("api", "web")],
      awaiting("api"),
    ],
  ])("%s: %s", (_, expected, subjects, stored) => {
    const judges = new Map<string, Judge<JudgedTask>>()
    const ask = (second: number) =>
      complete(verdictsOn(subjects, stored, (id) => Judge.of(judges, id, true), lookAt(second)))
    ask(20)
    const verdicts = ask(140).map(({ Verdict = "none" }) => Verdict)
    expect(verdicts.join(", ")).toBe(expected)
  })
})

describe("the stored outcome of", () => {
  const next = release({ State: "deploying" }, { Number: 2 })
  const undone = failed("failed", { Undo: { State: "committed", Release: 2 } })

  it.each([
    ["the last release counts", true, [failed("failed")]],
    ["a release that another deploy has followed does not count", false, [failed("failed"), next]],
    ["a release that its automatic rollback has followed counts", true, [undone, next]],
  ])("%s", (_, counts, Releases) => {
    expect(supervisedRelease({ Releases, ChangedSince: [] }, 1) !== undefined).toBe(counts)
  })
})
