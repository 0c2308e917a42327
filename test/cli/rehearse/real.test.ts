import { readFileSync, rmSync, statSync } from "node:fs"
import { dirname } from "node:path"
import * as Result from "effect/Result"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { assumptionsOf, fitProject, releasedServices } from "../../../cli/rehearse/real/project.ts"
import { checkProject } from "../../../cli/rehearse/real/refusals.ts"
import { type RealOutcome, reportOf } from "../../../cli/rehearse/real/report.ts"
import { scenariosOf, withKillFirst } from "../../../cli/rehearse/real/scenarios.ts"
import { stepImagesOf } from "../../../cli/rehearse/real/step-images.ts"
import { summarize } from "../../../cli/rehearse/real/summary.ts"
import { outageBetween, passesSince, type Run } from "../../../cli/rehearse/real/timeline.ts"
import { loadDeployable } from "../../../client/deploy/load.ts"
import { severities } from "../../../rehearsal/findings/rule.ts"
import { asText, hasFailed } from "../../../rehearsal/report/document.ts"
import { drydock } from "../helper.ts"

const check = { image: "busybox", deploy: { labels: { "drydock.check": "true" } } }

function load(services: object, more: object = {}) {
  const files = [{ path: "compose.yaml", text: JSON.stringify({ name: "shop", services, ...more }) }]
  const readFile = () => Result.fail("no such file")
  const input = { files, paths: ["/shop/compose.yaml"], directory: "/shop", env: {}, profiles: [], readFile }
  return { ...Result.getOrThrow(loadDeployable(input)), input }
}

describe("a real rehearsal", () => {
  const checking = (web: object, more?: object) => () =>
    checkProject(load({ web: { image: "web", ...web }, check }, more))

  it.each([
    { privileged: true },
    { post_start: [{ command: "true", privileged: true }] },
    { devices: ["/dev/fuse"] },
    { device_cgroup_rules: ["b 8:* rw"] },
    { gpus: "all" },
    { cap_add: ["sys_time"] },
    { volumes: ["/dev:/dev:ro"] },
    { volumes: ["/srv/..//dev/sda:/disk"] },
    { volumes: ["/:/host:ro"] },
    { volumes: ["/proc/sys:/sys"] },
  ])("refuses %j", (web) => expect(checking(web)).toThrow("service web: a real rehearsal does not allow"))

  it("says how a second file takes back what is refused", () => {
    expect(checking({ privileged: true })).toThrow("'privileged: false'")
    expect(checking({ volumes: ["/dev:/dev"] })).toThrow("'volumes: !override [")
  })

  it("refuses a volume on a device", () => {
    const volumes = { disk: { driver_opts: { type: "ext4", device: "/dev/sda1" } } }
    expect(checking({ volumes: ["disk:/disk"] }, { volumes })).toThrow("a mount of /dev/sda1")
  })

  it.each([
    { privileged: false },
    { cap_add: ["NET_ADMIN"] },
    { volumes: ["./dev:/dev/app", "/development:/x", "/proc:/host/proc:ro", "/var/run/docker.sock:/docker.sock"] },
  ])("accepts %j", (web) => expect(checking(web)).not.toThrow())

  it("shows how to write a check if none would run", () => {
    expect(() => checkProject(load({ web: { image: "web" } }))).toThrow('labels: { drydock.check: "true" }')
    expect(() => checkProject(load({ check: { ...check, scale: 0 } }))).toThrow("needs a check")
  })

  it.each(["DRYDOCK_REHEARSAL", "{DRYDOCK_REHEARSAL:-plain}"])("wants two dollar signs before %s", (variable) => {
    const inCommand = (command: string) => () => checkProject(load({ check: { ...check, command } }))
    const inConfig = (content: string) => checking({ configs: ["script"] }, { configs: { script: { content } } })
    for (const written of [inCommand, inConfig]) {
      expect(written(`probe $${variable}`)).toThrow("write $$DRYDOCK_REHEARSAL")
      expect(written(`probe $$${variable}`)).not.toThrow()
    }
  })

  it("can kill all nodes before any restart lets a database save its memory", () => {
    const planned = scenariosOf(load({ db: { image: "redis" }, check }).project)
    const [first, ...rest] = withKillFirst(planned)
    expect(first?.title).toBe("all nodes are killed and restarted")
    expect(rest).toEqual(planned.filter((scenario) => scenario !== first))
  })

  it("exits with 3 past a limit", () => {
    expect(checking({ scale: 2_000 })).toThrow(expect.objectContaining({ exitCode: 3 }))
  })

  it.each([
    [["--real", "--fix"], "--fix does not work with --real"],
    [["--real", "-"], "--real cannot read standard input"],
    [["--allow-network", "compose.yaml"], "--allow-network needs --real"],
  ])("refuses %j without a request", async (args, message) => {
    expect(await drydock(["rehearse", ...args])).toMatchObject({ exitCode: 1, stderr: `${message}\n`, seen: [] })
  })
})

describe("the rehearsed project", () => {
  const fitted = (services: object) =>
    fitProject(load(services), { cluster: { owner: "rehearsal", id: "1" }, pulled: [], released: [] }).project.services

  it("is built under names of its own", () => {
    const build = { context: ".", tags: ["shop:live"] }
    const services = fitted({ web: { image: "shop", build }, worker: { image: "shop:latest" }, db: { image: "db" } })
    expect(Object.fromEntries(services)).toMatchObject({
      web: { image: "drydock-rehearsal-1:web", build: { tags: [] } },
      worker: { image: "drydock-rehearsal-1:web" },
      db: { image: "db", pull_policy: "never" },
    })
  })

  it("runs a pre_start step in the shipped image of its service, or else in one that is copied", () => {
    const services = { web: { image: "shop", build: ".", pre_start: [{ command: "migrate" }, { image: "busybox" }] } }
    const steps = fitted(services).get("web")?.pre_start
    expect(steps?.map(({ image }) => image)).toEqual([undefined, "busybox"])
    expect([...stepImagesOf(load(services).project)]).toEqual(["busybox:latest"])
  })

  it("names a step's image by a tag instead of its digest, which a copy lacks", () => {
    const hex = "a".repeat(64)
    const web = fitted({ web: { image: "shop", pre_start: [{ image: `busybox@sha256:${hex}` }] } }).get("web")
    expect(web?.pre_start?.[0]?.image).toBe(`drydock-rehearsal-1:sha256-${hex}`)
  })

  it("has a node for each name or label that a constraint asks for, and the report says so", () => {
    const on = (constraint: string) => ({ image: "x", deploy: { placement: { constraints: [constraint] } } })
    const services = {
      a: on("node.labels.db == true"),
      b: on("node.labels.db==true"),
      c: on("node.hostname==edge"),
      d: on("node.role==worker"),
    }
    expect([...fitted(services).values()].map(({ deploy }) => deploy?.placement?.constraints)).toEqual([
      ["node.hostname==manager1"],
      ["node.hostname==manager1"],
      ["node.hostname==manager2"],
      [],
    ])
    expect(assumptionsOf(load(services).project)).toContain("the constraints of d select all nodes")
  })

  it("gets a release of what it builds, or else of what has no volume", () => {
    const db = { image: "db", volumes: ["/data"] }
    const released = (services: object) => releasedServices(load({ ...services, db, check }).project)
    expect(released({ app: { build: "." }, proxy: { image: "proxy" } })).toEqual(["app"])
    expect(released({ proxy: { image: "proxy" } })).toEqual(["proxy"])
    expect(released({})).toEqual(["db"])
  })
})

describe("the runs of the checks", () => {
  const verdicts = { "+": "passed", x: "failed", "?": "not run" } as const
  /** One each second. */
  const runs = (marks: string): Array<Run> =>
    [...marks].map((mark, i) => ({
      verdict: Reflect.get(verdicts, mark),
      startedAt: i * 1_000,
      endedAt: i * 1_000 + 1,
    }))

  it("give the time in which any check failed, apart from the time in which one could not run", () => {
    expect(outageBetween([runs("+xx+?+"), runs("+?xx++")], 0, 6_000)).toEqual({ failed_ms: 3_000, unchecked_ms: 1_000 })
  })

  it("give outages that add up over adjacent periods", () => {
    const checks = fc.array(fc.stringMatching(/^[+x?]{0,9}$/).map(runs), { maxLength: 3 })
    fc.assert(
      fc.property(checks, fc.nat(10_000), (all, middle) => {
        const failed = (from: number, to: number) => outageBetween(all, from, to).failed_ms
        expect(failed(0, middle) + failed(middle, 10_000)).toBe(failed(0, 10_000))
      }),
    )
  })

  it("count for a recovery only if they began after it, and none has failed since", () => {
    expect(passesSince(runs("++x++"), 0)).toBe(2)
    expect(passesSince(runs("+++++"), 3_500)).toBe(1)
    expect(passesSince(runs("++++?"), 0)).toBe(0)
  })
})

describe("the report of a real rehearsal", () => {
  const outage = { title: "manager1 is drained", services: ["db"], lasted_ms: 9_000, failed_ms: 4_000, unchecked_ms: 0 }
  const about = { name: "shop", assumed: [], isClosed: true, took_ms: 60_000 }

  it("passes an outage that ends, and gives its length", () => {
    const { document, text } = reportOf([outage], about)
    expect(hasFailed(document)).toBe(false)
    expect(text).toContain("✓ manager1 is drained (with db): the checks failed for 4 s")
  })

  const down = { reason: "it fails", diagnosis: [], logs: {} }
  const data = { state: "lost", reason: "no row" } as const

  it.each<[string, Partial<RealOutcome>]>([
    ["cannot-work", { title: "the project starts", failure: down }],
    ["loses-data", { data, failure: { ...down, hasRecovered: true } }],
    ["loses-data", { data, failure: down, repairedBy: "web" }],
    ["stays-down", { failure: down }],
    ["short-outage", {}],
  ])("fails from the level %s on", (level, outcome) => {
    const { document } = reportOf([{ ...outage, ...outcome }], { ...about, countsOutages: true })
    expect(severities.find((least) => hasFailed(document, least))).toBe(level)
  })

  it("always shows unsaved files and scenarios that did not run, and passes with them", () => {
    const unsaved = [
      {
        service: "app",
        folder: "/srv/data",
        files: 1,
        size_bytes: 8_000,
        example: "",
        database: "SQLite",
        isShared: false,
      },
    ]
    const { document, essentials } = reportOf([{ ...outage, skipped: "it has no task" }], { ...about, unsaved })
    expect(hasFailed(document)).toBe(false)
    expect(asText(essentials, "")).toMatch(
      /SQLite database in \/srv\/data \(8kB\).*volumes: \[app-srv-data:\/srv\/data\].*Not run.*manager1 is drained/s,
    )
  })

  it("fits a terminal with the cause of each failure, and saves the rest in a private file", () => {
    const failure = { reason: "it fails", diagnosis: ["web is unwell"], logs: { web: Array(30).fill("s3cret") } }
    const report = reportOf([...Array(12).fill(outage), { ...outage, failure }, { ...outage, failure }], about)
    const hide = (text: string): string => text.replaceAll("s3cret", "***")
    const summary = summarize(report, "1 min", { columns: 120, hide })
    expect(summary.split("\n").length).toBeLessThan(24)
    expect(summary.match(/web is unwell/g)).toHaveLength(1)
    expect(summary).toContain("Also when manager1 is drained")

    const [, file = ""] = /cat (.*)\n$/.exec(summary) ?? []
    expect(readFileSync(file, "utf8")).toBe(hide(report.text))
    expect(statSync(dirname(file)).mode & 0o777).toBe(0o700)
    rmSync(dirname(file), { recursive: true })
  })

  it("names a stuck service as a possible cause of lost data, and quotes the whole run", () => {
    const outcome = { ...outage, failure: down, stuck: ["beat"], data: { ...data, output: ["3 expected", "no row"] } }
    const { document, text } = reportOf([outcome], about)
    expect(hasFailed(document, "loses-data")).toBe(true)
    expect(text).toMatch(/No restart repaired beat.*data was lost: no row.*possible cause is that beat.*\| 3 expected/s)
  })

  it("does not suspect a stuck service of a failure that a restart has repaired", () => {
    const outcome = { ...outage, failure: down, without: ["beat"] }
    expect(reportOf([outcome], about).text).toContain("possible cause is that beat")
    expect(reportOf([{ ...outcome, repairedBy: "web" }], about).text).not.toContain("possible cause")
  })

  it("names unverified data and an interrupt in its headline, and fails for neither", () => {
    const outcome = { ...outage, data: { state: "unknown", reason: "check did not pass again" } } as const
    const { document } = reportOf([outcome, outage], { ...about, isInterrupted: true })
    expect(document.headline).toMatch(/no problems in 2 scenarios .*; data not verified after 1 scenario; interrupted$/)
    expect(hasFailed(document)).toBe(false)
  })

  it("begins with what did not recover, and quotes logs as text", () => {
    const failure = { reason: "it fails", diagnosis: ["web is unwell"], logs: { web: ["\u001b[2Jclosed"] } }
    const { document, text } = reportOf([outage, { ...outage, title: "db is restarted", failure }], about)
    expect([hasFailed(document), hasFailed(document, "loses-data")]).toEqual([true, false])
    expect(text).toMatch(/✗ db is restarted.*web is unwell.*log of web:.*closed.*✓.*--only 'db is restarted'/s)
    expect(text).not.toContain("\u001b")
  })
})
