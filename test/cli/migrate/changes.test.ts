import { readFileSync, writeFileSync } from "node:fs"
import { describe, expect, it } from "vitest"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Simulation } from "../../../sim/cluster/simulation.ts"
import { journalOf, succeeded } from "./stacks.ts"
import { stack, TwoSwarms } from "./two-swarms.ts"

const app = stack({
  web: 'environment: [A=1, B=2], ports: ["80:80"]',
  off: "deploy: { replicas: 0 }",
  job: 'entrypoint: ["true"], deploy: { mode: replicated-job }',
})

type Change = (swarm: Simulation) => unknown

const service =
  (name: string, change: (spec: ServiceSpec) => Partial<ServiceSpec>): Change =>
  (swarm) =>
    swarm.updateService(name, (spec) => ({ ...spec, ...change(spec) }))

const container = (name: string, fields: ContainerSpec): Change =>
  service(name, ({ TaskTemplate }) => ({
    TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...TaskTemplate.ContainerSpec, ...fields } },
  }))

const replace =
  (kind: "secret" | "config"): Change =>
  (swarm) => {
    swarm.request({ op: `${kind}.remove`, name: "spare" })
    swarm.request({ op: `${kind}.create`, spec: { Name: "spare", Data: "bmV3" } })
  }

const changes: ReadonlyArray<readonly [string, Change]> = [
  ["service app_web (Image)", container("app_web", { Image: "nginx" })],
  ["service app_web (Env)", container("app_web", { Env: ["A=1"] })],
  ["service app_web (Labels)", service("app_web", ({ Labels }) => ({ Labels: { ...Labels, route: "" } }))],
  ["service app_web (Mode)", (swarm) => swarm.act({ do: "scale", service: "app_web", replicas: 2 })],
  ["service app_off (Args)", container("app_off", { Args: ["1d", "sleep"] })],
  ["service app_job (User)", container("app_job", { User: "nobody" })],
  [
    "secret spare (Labels)",
    (swarm) => {
      const { Version, Spec } = swarm.request({ op: "secret.inspect", name: "spare" })
      swarm.request({
        op: "secret.update",
        name: "spare",
        version: Version.Index,
        spec: { ...Spec, Labels: { team: "b" } },
      })
    },
  ],
  ["secret spare (Data)", replace("secret")],
  ["config spare (Data)", replace("config")],
  [
    "network spare (Internal)",
    (swarm) => {
      swarm.request({ op: "network.remove", name: "spare" })
      swarm.request({ op: "network.create", spec: { Name: "spare", Driver: "overlay", Internal: true } })
    },
  ],
  ["node node2 (Labels)", (swarm) => swarm.act({ do: "label", host: "node2", labels: { zone: "b" } })],
]

function withSpares(stacks: Readonly<Record<string, string>>): TwoSwarms {
  const site = new TwoSwarms(stacks)
  site.old.createSecret("spare", "old")
  site.old.request({ op: "config.create", spec: { Name: "spare", Data: "b2xk" } })
  site.old.request({ op: "network.create", spec: { Name: "spare", Driver: "overlay" } })
  return site
}

/** Lets time pass, with both swarms' clocks at the same time. */
function wait(site: TwoSwarms): void {
  const end = Math.max(site.old.now, site.new.now) + 5_000
  for (const swarm of [site.old, site.new]) swarm.run(end - swarm.now)
}

function asWrittenBy030(site: TwoSwarms): void {
  const { records: _, ...journal } = JSON.parse(readFileSync(journalOf(site), "utf8"))
  writeFileSync(journalOf(site), JSON.stringify(journal))
}

describe("--finish", () => {
  it("names each change to the old swarm, until the new one has it too", async () => {
    const site = withSpares({ app })
    await site.migrate()
    // It keeps the last look at the old swarm from ending the migration.
    site.old.createSecret("last", "x")
    for (const [name, change] of changes) {
      change(site.old)
      wait(site)
      expect(await site.migrate("--finish")).toEqual({ exitCode: 1, output: expect.stringContaining(` - ${name}: `) })
      change(site.new)
      wait(site)
      expect((await site.migrate("--finish")).output).toContain("the secret last is only in the old swarm")
    }
    site.new.createSecret("last", "x")
    expect(await site.migrate("--finish")).toEqual(succeeded)
  })

  it.each([
    ["this release", () => {}],
    ["0.3.0", asWrittenBy030],
  ])("tells a release to the old swarm from one to the new swarm, with a journal of %s", async (_, rewrite) => {
    const site = withSpares({ app, other: stack({ web: "" }) })
    wait(site)
    await site.migrate()
    rewrite(site)
    wait(site)
    container("app_web", { Image: "nginx" })(site.old)
    container("other_web", { Env: ["RELEASE=2"] })(site.new)
    const { output } = await site.migrate("--finish")
    expect(output.match(/^ - [^:]+/gm)).toEqual([" - service app_web (Image)"])
    site.old.act({ do: "remove-service", service: "app_web" })
    expect(await site.migrate("--finish")).toEqual(succeeded)
  })

  it("waits until the new swarm has autolock, if the old one has", async () => {
    const site = new TwoSwarms({ app })
    const lock: Change = (swarm) => {
      const { Version, Spec, JoinTokens } = swarm.request({ op: "swarm.inspect" })
      const spec = { ...Spec, EncryptionConfig: { AutoLockManagers: true } }
      const rotations = { rotateWorkerToken: false, rotateManagerToken: false, rotateUnlockKey: false }
      const secrets = { tokens: JoinTokens, unlockKey: `SWMKEY-1-${"A".repeat(43)}` }
      swarm.request({ op: "swarm.update", version: Version.Index, spec, secrets, ...rotations })
    }
    lock(site.old)
    expect(await site.migrate("--finish")).toEqual({
      exitCode: 1,
      output: expect.stringContaining("only the old swarm has autolock"),
    })
    lock(site.new)
    expect(await site.migrate("--finish")).toEqual(succeeded)
  })

  it("accepts an update that only sorts or fills in a spec", async () => {
    const site = new TwoSwarms({ app })
    await site.migrate()
    container("app_web", { Env: ["B=2", "A=1"], DNSConfig: {}, Mounts: [] })(site.old)
    container("app_web", { Env: ["A=3"] })(site.new)
    expect(await site.migrate("--finish")).toEqual(succeeded)
  })

  it("names what was removed from the old swarm only", async () => {
    const site = withSpares({ app })
    await site.migrate()
    site.old.act({ do: "remove-service", service: "app_web" })
    site.old.request({ op: "secret.remove", name: "spare" })
    expect((await site.migrate("--finish")).output).toMatch(
      /Before you finish.*secret spare was removed.*service app_web was removed.*leaves the old swarm/s,
    )
  })

  it("finds a release that arrives while old and new tasks run side by side", async () => {
    const site = new TwoSwarms({ app })
    site.observe = (text) => text?.includes("send new connections") && container("app_web", { Env: [] })(site.old)
    expect((await site.migrate("--finish")).output).toContain("service app_web (Env)")
  })
})

describe("a migration that is paused", () => {
  it("moves a service as it is when its turn comes", async () => {
    const site = new TwoSwarms({ app, other: stack({ web: "" }) })
    await site.migrate("--until", "app")
    container("other_web", { Env: ["RELEASE=2"] })(site.old)
    wait(site)
    expect(await site.migrate("--finish")).toEqual(succeeded)
    expect(site.new.service("other_web").Spec.TaskTemplate.ContainerSpec?.Env).toEqual(["RELEASE=2"])
  })

  it("does not go on with a secret that has been replaced since it was copied", async () => {
    const site = withSpares({ app, other: stack({ web: "" }) })
    await site.migrate("--until", "app")
    wait(site)
    replace("secret")(site.old)
    expect((await site.migrate()).output).toContain("secret spare (Data)")
    site.new.request({ op: "secret.remove", name: "spare" })
    expect(await site.migrate("--finish")).toEqual(succeeded)
  })

  it("does not claim to have moved what was deployed meanwhile", async () => {
    const site = new TwoSwarms({ app, other: stack({ web: "" }) })
    await site.migrate("--until", "app")
    site.deploy("late", stack({ web: "" }))
    expect((await site.migrate()).output).toContain("NOT in the new swarm: late_web")
  })
})
