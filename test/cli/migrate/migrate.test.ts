import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { randomRuns } from "../../support/runs.ts"
import { bank, expectMoved, journalOf, shop, small, specsOf, succeeded } from "./stacks.ts"
import { hostsRunning, stack, TwoSwarms } from "./two-swarms.ts"

/** Notes each moment at which the volume has two writers, or a port of shop leads to no container. */
function watch(site: TwoSwarms): ReadonlySet<string> {
  const faults = new Set<string>()
  const standIn = `drydock-migrate-${site.old.service("shop_web").ID}`
  site.observe = () => {
    const both = (service: string) => [...hostsRunning(site.old, service), ...hostsRunning(site.new, service)]
    if (both("bank_db").length > 1) faults.add("two writers")
    for (const host of ["node1", "node2"]) {
      const [web, api] = [8080, 8082].map((port) => site.handovers.get(host)?.find((one) => one.port === port))
      if (web?.to ? hostsRunning(site.new, standIn).length === 0 : !both("shop_web").includes(host))
        faults.add("no web")
      if ((api ? hostsRunning(api.to ? site.new : site.old, "shop_api") : both("shop_api")).length === 0)
        faults.add("no api")
    }
  }
  return faults
}

describe("a migration", () => {
  it("moves all stacks, writes nothing secret down, and leaves the old swarm only when told to", async () => {
    const site = new TwoSwarms({ shop, bank })
    const faults = watch(site)
    const moved = await site.migrate()
    expect(moved).toEqual(succeeded)
    expectMoved(site)
    expect(site.old.running()).toEqual([])
    expect(moved.output + readFileSync(journalOf(site), "utf8")).not.toMatch(/hunter2|aHVudGVyMg|swordfish|SWMTKN/)
    expect(await site.run(["--finish", "--yes"])).toEqual(succeeded)
    expect(site.old.world.hosts.map(({ nodeId }) => nodeId)).toEqual(["", ""])
    expect(existsSync(journalOf(site))).toBe(false)
    expect([...faults]).toEqual([])
  })

  it("can be killed after any request and reversed, and never leaves a volume with two writers or a port unserved", async () => {
    const legs = fc.array(fc.record({ writes: fc.integer({ min: 1, max: 60 }), isBack: fc.boolean() }), {
      minLength: 2,
      maxLength: 5,
    })
    const property = fc.asyncProperty(legs, fc.boolean(), async (legs, endsBack) => {
      const site = new TwoSwarms({ shop, bank })
      const [before, faults] = [specsOf(site), watch(site)]
      const go = (isBack: boolean) => site.migrate(...(isBack && existsSync(journalOf(site)) ? ["--back"] : []))
      for (const { writes, isBack } of legs) {
        site.killAt = site.writes + (isBack ? Math.ceil(writes / 2) : writes)
        const { exitCode, output } = await go(isBack)
        expect([0, "killed"], output).toContain(exitCode)
      }
      if (!endsBack || existsSync(journalOf(site))) expect(await go(endsBack)).toEqual(succeeded)
      expect(site.old.running()).toHaveLength(endsBack ? 5 : 0)
      if (endsBack) expect(specsOf(site)).toEqual(before)
      else expectMoved(site)
      expect([...faults]).toEqual([])
    })
    await fc.assert(property, { numRuns: randomRuns(6), unbiased: true, endOnFailure: true })
  })

  it("changes nothing in a dry run, or without a yes", async () => {
    const site = new TwoSwarms({ shop, bank })
    expect((await site.migrate("--dry-run")).output).toMatch(/1\. shop: no outage.*2\. bank: .*bank_db +DOWN/s)
    expect(await site.migrate("--yes=false")).toMatchObject({ exitCode: 1 })
    expect([site.writes, existsSync(journalOf(site))]).toEqual([0, false])
  })

  it("brings a stack back whose new network loses packets", async () => {
    const site = new TwoSwarms({ bank })
    const before = specsOf(site)
    site.findings = ["no packet arrives"]
    expect((await site.migrate()).output).toMatch(/no packet arrives.*bank: not moved/s)
    expect([specsOf(site), site.old.running().length, site.new.services()]).toEqual([before, 2, []])
  })

  it("finishes the present stack on ctrl-C, and pauses with --until", async () => {
    const site = new TwoSwarms({ a: small, b: stack({ web: "" }), c: stack({ web: "" }) })
    site.observe = (text) => text?.includes("a: start") && site.interrupt?.()
    expect(await site.migrate()).toMatchObject({ exitCode: 130 })
    expect([site.old.running().length, site.new.running().length]).toEqual([2, 1])
    expect((await site.migrate("--until", "b")).output).toContain("Paused after b")
    expect([site.old.running().length, site.new.running().length]).toEqual([1, 2])
  })

  it("says what to type on a host that it does not reach, and waits for it", async () => {
    const site = new TwoSwarms({ small })
    site.reached = ["node1"]
    site.observe = (text = "") => {
      const [, token, listenAddr = "", advertiseAddr = "", remote = ""] =
        /On node2.*swarm join --token (\S+) --listen-addr (\S+) --advertise-addr (\S+) (\S+)/s.exec(text) ?? []
      if (token)
        site.new.apply({
          type: "join",
          host: "node2",
          request: { token, listenAddr, advertiseAddr, remoteAddrs: [remote], availability: "active" },
        })
      if (/On node2.*swarm leave/s.test(text)) site.old.act({ do: "leave", host: "node2" })
    }
    expect(await site.migrate("--finish")).toEqual(succeeded)
    expect(site.new.node("node2").Spec.Labels).toEqual({ disk: "ssd" })
  })

  it("keeps chosen ports, and constraints on a node's ID", async () => {
    const site = new TwoSwarms({ z: stack({ web: "ports: [80]" }) })
    site.deploy(
      "a",
      stack({ web: `ports: [80], deploy: { placement: { constraints: [node.id == ${site.old.node("node2").ID}] } }` }),
    )
    expect(await site.migrate()).toEqual(succeeded)
    expect(site.new.service("a_web").Endpoint.Ports).toMatchObject([{ PublishedPort: 30_001 }])
    expect(hostsRunning(site.new, "a_web")).toEqual(["node2"])
  })

  it("does not run again what has run once, and lets a scheduler scale it up", async () => {
    const site = new TwoSwarms({
      s: stack({ once: 'entrypoint: ["true"], deploy: { restart_policy: { condition: none } }' }),
    })
    expect(await site.migrate()).toEqual(succeeded)
    expect(site.new.tasks()).toEqual([])
    site.new.act({ do: "scale", service: "s_once", replicas: 1 })
    site.new.run(15_000)
    expect(site.new.tasks().map(({ Status }) => Status.State)).toEqual(["complete"])
  })

  it("refuses --finish and --back if they would lose what has been deployed meanwhile", async () => {
    const site = new TwoSwarms({ small })
    await site.migrate()
    site.deploy("late", stack({ web: "" }))
    expect((await site.migrate("--finish")).output).toContain("late_web is only in the old swarm")
    site.old.act({ do: "remove-service", service: "late_web" })
    site.old.request({ op: "secret.create", spec: { Name: "token", Data: "eA==" } })
    expect((await site.migrate("--finish")).output).toContain("the secret token is only in the old swarm")
    site.new.createService({ Name: "fresh", TaskTemplate: { ContainerSpec: { Image: "nginx" } } })
    expect((await site.migrate("--back")).output).toContain("fresh is only in the new swarm")
    expect((await site.migrate("--stop-first", "small_web")).output).toContain(
      "has begun without --stop-first small_web",
    )
  })

  it("has no way back once an engine has begun to leave", async () => {
    const site = new TwoSwarms({ small })
    await site.migrate()
    site.killAt = site.writes + 1
    await site.migrate("--finish")
    expect(await site.migrate("--back")).toEqual({ exitCode: 1, output: expect.stringContaining("no way back") })
    expect(await site.migrate()).toEqual(succeeded)
  })

  it("opens a journal of format 1 at the same step, and refuses a damaged one", async () => {
    const site = new TwoSwarms({})
    copyFileSync(new URL("journal-1.json", import.meta.url), journalOf(site))
    expect((await site.run(["--dry-run"])).output).toContain("has 13 of 16 steps done")
    writeFileSync(journalOf(site), readFileSync(journalOf(site), "utf8").replace('ing": false', 'ing": true'))
    expect((await site.run(["--dry-run"])).output).toContain("has 14 of 16 steps done")
    writeFileSync(journalOf(site), "{")
    expect(await site.migrate()).toEqual({ exitCode: 1, output: expect.stringContaining("it is damaged") })
  })
})
