import { expect, it } from "vitest"
import { Cluster, type RollbackOptions } from "../../../../../../sim/index.ts"
import { Checkout, sleeper } from "../../../../../client/deploy/project.ts"

const after = (job: string) => ({ [job]: { condition: "service_completed_successfully" } })

interface Variant {
  readonly dump?: object
  readonly web?: object
}

/** Each release dumps the database for an uploader, and then migrates it to its own version. */
function save(shop: Checkout, V: number, { dump, web }: Variant = {}): void {
  const services = {
    dump: {
      ...sleeper,
      command: ["sh", "-c", "cat /data/rows >/dumps/last || true"],
      volumes: ["data:/data:ro", "dumps:/dumps"],
      ...dump,
    },
    migrate: {
      ...sleeper,
      command: ["sh", "-c", `echo rows of ${V} >/data/rows`],
      volumes: ["data:/data"],
      depends_on: after("dump"),
    },
    web: {
      ...sleeper,
      restart: "always",
      environment: { V },
      volumes: ["data:/data", "dumps:/dumps:ro"],
      depends_on: after("migrate"),
      ...web,
    },
  }
  shop.save(services, { volumes: { data: {}, dumps: {} } })
}

const withLabel = (value: string) => ({ deploy: { labels: { "drydock.rollback": value } } })
const state = (shop: Checkout): string => shop.shell("web", "echo app $V, dump with $(cat /dumps/last)")

it("the dump from before a release survives its rollback, unless the user asks to run the job", async () => {
  const shop = new Checkout({ workers: 0 })
  const rollBack = async (...flags: ReadonlyArray<string>): Promise<string> => {
    const { code, text } = await shop.run("stack", "rollback", ...flags, "shop")
    expect(code, text).toBe(0)
    return text
  }

  // Only the deploy that adds the job says what a rollback will do.
  save(shop, 1)
  expect(await shop.deploys()).toMatch(/rollback +dump: this job fills shop_dumps .*\n.*"drydock.rollback: skip"/)
  save(shop, 2)
  expect(await shop.deploys()).not.toContain("drydock.rollback")
  expect(await shop.deploys(0, "--dry-run")).toContain("drydock.rollback")

  const notice = "job shop_dump does not run again. To run it: --rerun-jobs"
  expect(await rollBack("--dry-run")).toContain(notice)
  expect(await rollBack()).toContain(notice)
  expect(state(shop)).toBe("app 1, dump with rows of 1")

  // The managers undo release 4 themselves.
  save(shop, 4, { web: { command: "false" } })
  await shop.deploys(4)
  expect(state(shop)).toBe("app 1, dump with rows of 2")

  // With another image, only the label protects the dump. Release 1 does not have it.
  save(shop, 6, { dump: { image: "alpine:3.20", ...withLabel("skip") } })
  expect(await shop.deploys()).toContain("label drydock.rollback added")
  expect(await rollBack("--to", "1")).toContain(notice)
  expect(state(shop)).toBe("app 1, dump with rows of 4")

  save(shop, 8, { dump: withLabel("rerun") })
  await shop.deploys()
  expect(await rollBack()).toContain("job shop_dump runs again, because it has the label drydock.rollback=rerun")
  expect(state(shop)).toBe("app 1, dump with rows of 8")
})

it("no plan of a rollback says that a skipped job runs again", async () => {
  const shop = new Checkout({ workers: 0 })
  for (const V of [1, 2]) {
    save(shop, V)
    await shop.deploys()
  }
  const dryRun = async (...flags: ReadonlyArray<string>): Promise<string> =>
    (await shop.run("stack", "rollback", "--dry-run", ...flags, "shop")).text
  expect(await dryRun()).not.toContain("runs again")
  expect(await dryRun("--rerun-jobs")).toMatch(/service shop_dump: .*runs again/)

  save(shop, 3, { web: { command: "false" } })
  const [, automatic] = (await shop.deploys(4)).split("Plan for rolling shop back")
  expect(automatic).toContain("~ dump")
  expect(automatic).not.toContain("runs again")
})

it("a deploy that only adds the label runs no job, unless the user asks for that", async () => {
  const shop = new Checkout({ workers: 0 })
  const runsAfter = async (labels: object, ...flags: ReadonlyArray<string>): Promise<string> => {
    const deploy = { mode: "replicated-job", labels }
    const dump = { ...sleeper, command: ["sh", "-c", "echo run >>/dumps/runs"], volumes: ["dumps:/dumps"], deploy }
    shop.save({ dump, web: { ...sleeper, volumes: ["dumps:/dumps:ro"] } }, { volumes: { dumps: {} } })
    await shop.deploys(0, ...flags)
    return shop.shell("web", "echo $(cat /dumps/runs)")
  }

  expect(await runsAfter({})).toBe("run")
  expect(await runsAfter({ "drydock.rollback": "skip" })).toBe("run")
  expect(await runsAfter({ "drydock.rollback": "rerun" }, "--rerun-jobs")).toBe("run run")
  expect(await runsAfter({ "drydock.rollback": "skip", team: "shop" })).toBe("run run run")
})

it("a wrong value of the label is refused before anything changes", async () => {
  const shop = new Checkout({ workers: 0 })
  const before = shop.objects()
  save(shop, 1, { dump: withLabel("never") })
  const text = await shop.deploys(1)
  expect(text).toContain('label drydock.rollback must be rerun or skip, not "never"')
  expect(text).toContain("Nothing was built or changed.")
  expect(shop.objects()).toEqual(before)
})

it("stack deploy says what a rollback will do with pre_start jobs, which have the label of their service", async () => {
  const shop = new Checkout({ workers: 0 })
  const web = { ...sleeper, pre_start: [{ command: ["true"] }], labels: { "drydock.rollback": "rerun" } }
  const { text } = await shop.deploy(JSON.stringify({ services: { web } }), "--dry-run")
  expect(text).toContain("web-pre-start-1: a rollback that changes this job runs it again")
  expect(text).not.toContain("no effect")
})

it("the library's rollback follows the label, and its deploy refuses a wrong one", () => {
  const cluster = new Cluster({ seed: "dump", managers: 1, workers: 0 })
  const deploy = (version: number, label: string): void => {
    const job = {
      image: "alpine",
      command: ["sh", "-c", `echo ${version} >>/out/runs`],
      volumes: ["out:/out"],
      deploy: { mode: "replicated-job", labels: { "drydock.rollback": label } },
    }
    const web = { ...sleeper, volumes: ["out:/out:ro"] }
    cluster.deploy({ text: JSON.stringify({ services: { job, web }, volumes: { out: {} } }) }, "shop")
    cluster.converge()
  }
  const runsAfter = (options: RollbackOptions): ReadonlyArray<string> => {
    cluster.rollbackStack("shop", options)
    cluster.converge()
    return cluster.exec(cluster.running("shop_web")[0], "cat /out/runs").stdout.trim().split("\n")
  }

  deploy(1, "skip")
  deploy(2, "skip")
  expect(() => deploy(3, "never")).toThrow("must be rerun or skip")
  expect(runsAfter({})).toEqual(["1", "2"])
  expect(runsAfter({ to: 2, rerunJobs: true })).toEqual(["1", "2", "2"])
})
