import { describe, expect, it } from "vitest"
import { limits } from "../../../../../../core/limits.ts"
import { envOf } from "../../../../../../sim/docker/engine/containers/container.ts"
import { endOf, startOf } from "../../../../../cli/stack/project.ts"
import { Checkout, sleeper } from "../../../../../client/deploy/project.ts"

interface Variant {
  readonly source?: string
  readonly isBroken?: boolean
  readonly deploy?: object
  /** The job's. */
  readonly restart?: string
}

/** A job copies each release's assets to where `web` reads them. It fails while they contain a file named "lock". */
function projectOf(V: number, variant: Variant = {}): readonly [object, object] {
  const { source = "static", isBroken, restart, deploy } = variant
  const copy = `test ! -e /out/lock && sleep 2 && echo ${V} >/out/version && { [ $$LOCK != ${V} ] || touch /out/lock; }`
  const assets = {
    ...sleeper,
    command: ["sh", "-c", copy],
    restart,
    deploy,
    environment: { LOCK: 3 },
    volumes: [`${source}:/out`],
  }
  const web = {
    ...sleeper,
    ...(isBroken && { command: "false" }),
    restart: "always",
    deploy,
    environment: { V },
    volumes: [`${source}:/html:ro`],
    depends_on: { assets: { condition: "service_completed_successfully" } },
  }
  return [{ assets, web }, { volumes: { static: {} } }]
}

async function deployed(versions: ReadonlyArray<number>, variant?: Variant): Promise<Checkout> {
  const shop = new Checkout()
  shop.write("tracked/version", "0\n")
  shop.track("tracked")
  for (const version of versions) {
    shop.save(...projectOf(version, variant))
    await shop.deploys()
  }
  return shop
}

const served = (shop: Checkout): string => shop.shell("web", "echo app $V, assets $(cat /html/version)")

const copyIn = (text: string): string => /is first copied to the volume (\S+)\.\s/.exec(text)?.[1] ?? "none"

/** What the copy that a rollback names has in its file "version", on each host that has it. */
function copiedVersions(shop: Checkout, text: string): ReadonlyArray<string> {
  return shop.cluster.world.hosts.flatMap(({ engine }) => {
    const file = engine.volumeFiles(copyIn(text)).entries.get("version")
    return file?.type === "file" ? file.data.trim() : []
  })
}

describe("a job that writes to a volume which the others only read", () => {
  it.each(["static", "./public", "./tracked", "/srv/static"])("runs in a rollback, with %s", async (source) => {
    const shop = await deployed([1, 2], { source })
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect(code, text).toBe(0)
    expect(text).toContain("job shop_assets runs again")
    expect(served(shop)).toBe("app 1, assets 1")
    expect(copiedVersions(shop, text)).toEqual(["2"])
    expect(startOf(shop.started("web").at(-1))).toBeGreaterThan(endOf(shop.started("assets").at(-1)))
  })

  it("runs in a rollback of services that are pinned to the node with a host folder", async () => {
    const deploy = { placement: { constraints: ["node.hostname==worker1"] } }
    const shop = await deployed([1, 2], { source: "/srv/static", deploy })
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect(code, text).toBe(0)
    expect(served(shop)).toBe("app 1, assets 1")
    expect(copiedVersions(shop, text)).toEqual(["2"])
  })

  it("runs in an automatic rollback", async () => {
    const shop = await deployed([1])
    shop.save(...projectOf(2, { isBroken: true }))
    expect(copiedVersions(shop, await shop.deploys(4))).toEqual(["2"])
    expect(served(shop)).toBe("app 1, assets 1")
  })

  it("fails the rollback with exit code 2, and holds back no service", async () => {
    const shop = await deployed([1, 3])
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect(code, text).toBe(2)
    expect(served(shop)).toBe("app 1, assets 3")

    // In the next deploy, its failure holds them back again.
    shop.save(...projectOf(4))
    await shop.deploys(2)
    expect(shop.started("web").map((container) => envOf(container).get("V"))).not.toContain("4")
  })

  it("fails the rollback with exit code 2 also if it is retried for ever", async () => {
    const shop = await deployed([1, 3], { restart: "on-failure" })
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect(code, text).toBe(2)
    expect(served(shop)).toBe("app 1, assets 3")
  })

  it("ends a deploy with exit code 2 if it fails in the automatic rollback, once the others are back", async () => {
    const shop = await deployed([1])
    shop.save(...projectOf(3, { isBroken: true }))
    await shop.deploys(2)
    expect(served(shop)).toBe("app 1, assets 3")
  })
})

describe("the copy that a rollback makes before it runs a job", () => {
  const rollBack = async (shop: Checkout, code = 0): Promise<string> => {
    const result = await shop.run("stack", "rollback", "shop")
    expect(result.code, result.text).toBe(code)
    return result.text
  }

  it("is made without a client and across an election, and the history names it", async () => {
    const shop = new Checkout({ managers: 3, workers: 1 })
    shop.save(...projectOf(1))
    await shop.deploys()
    shop.save(...projectOf(2, { isBroken: true }))
    await shop.deploys(0, "--detach")
    const { world } = shop.cluster
    const isUndone = () => world.hosts.some(({ manager }) => manager?.store.get("releases", "shop.3"))
    for (let steps = 0; steps < 6_000 && !isUndone(); steps++) shop.cluster.run("100ms")
    shop.cluster.act({ do: "crash", host: shop.cluster.leader() ?? "" })
    shop.cluster.run("10s")
    for (const { name, running } of world.hosts) if (!running) shop.cluster.act({ do: "start", host: name })
    shop.cluster.run("3m")

    expect(served(shop)).toBe("app 1, assets 1")
    expect(copiedVersions(shop, (await shop.run("stack", "history", "shop")).text)).toEqual(["2"])
  })

  it("can be exported, and is removed with its release", async () => {
    const shop = await deployed([1, 2])
    const text = await rollBack(shop)
    expect(await shop.run("volume", "export", "-o", `${shop.folder}/copy.tar`, copyIn(text))).toMatchObject({ code: 0 })

    for (let release = 4; release < 3 + limits.releases; release++) {
      shop.save(...projectOf(10 + release))
      await shop.deploys()
    }
    expect(copiedVersions(shop, text)).toEqual(["2"])
    shop.save(...projectOf(99))
    await shop.deploys()
    expect(copiedVersions(shop, text)).toEqual([])
    expect((await shop.run("volume", "ls", "--cluster")).text).not.toContain(copyIn(text))
  })

  it("outlasts a prune, and its stack", async () => {
    const deploy = { placement: { constraints: ["node.role==manager"] } }
    const shop = await deployed([1, 2], { deploy })
    const text = await rollBack(shop)
    expect((await shop.run("volume", "prune", "--all", "--force")).text).toContain(`${copyIn(text)} was not pruned`)
    await shop.run("stack", "rm", "shop")
    shop.cluster.run("1m")
    expect(copiedVersions(shop, text)).toEqual(["2"])
  })

  it("is not made again for a retry of the job, which would copy the job's own output", async () => {
    const shop = await deployed([])
    for (const V of [1, 2]) {
      const [services, more] = projectOf(V)
      const command = ["sh", "-c", `old=$$(cat /out/version); echo ${V} >/out/version; [ "$$old" != 2 ]`]
      shop.save({ ...services, assets: { ...sleeper, command, restart: "on-failure", volumes: ["static:/out"] } }, more)
      await shop.deploys()
    }
    expect(copiedVersions(shop, await rollBack(shop))).toEqual(["2"])
    expect(shop.started("assets")).toHaveLength(4)
  })

  it("keeps the job from running if the node has no room for it", async () => {
    const deploy = { placement: { constraints: ["node.hostname==worker1"] } }
    const shop = await deployed([1, 2], { deploy })
    shop.cluster.act({ do: "disk", host: "worker1", fault: { full: true } })
    expect(await rollBack(shop, 2)).toContain("the job did not run, because shop_static could not be copied first")
    expect(shop.started("assets")).toHaveLength(2)
    expect((await shop.run("volume", "ls", "--cluster")).text).not.toContain("rollback")
  })
})

it("a rollback runs no migration that only could write to the project's sources", async () => {
  const shop = await deployed([])
  for (const V of [1, 2]) {
    const migrate = { ...sleeper, command: `echo ${V}`, volumes: ["./tracked:/shared"] }
    const depends_on = { migrate: { condition: "service_completed_successfully" } }
    shop.save({ migrate, web: { ...sleeper, depends_on, volumes: ["./tracked:/shared:ro"] } })
    await shop.deploys()
  }
  expect(await shop.run("stack", "rollback", "shop")).toMatchObject({ code: 0 })
  expect(shop.started("migrate")).toHaveLength(2)
})
