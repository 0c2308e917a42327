import { describe, expect, it } from "vitest"
import { envOf } from "../../../sim/docker/engine/container.ts"
import { Checkout, sleeper } from "../deploy/project.ts"
import { endOf, startOf } from "../stack/project.ts"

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

describe("a job that writes to a volume which the others only read", () => {
  it.each(["static", "./public", "./tracked", "/srv/static"])("runs in a rollback, with %s", async (source) => {
    const shop = await deployed([1, 2], { source })
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect(code, text).toBe(0)
    expect(text).toContain("job shop_assets runs again")
    expect(served(shop)).toBe("app 1, assets 1")
    expect(startOf(shop.started("web").at(-1))).toBeGreaterThan(endOf(shop.started("assets").at(-1)))
  })

  it("runs in a rollback of services that are pinned to the node with a host folder", async () => {
    const deploy = { placement: { constraints: ["node.hostname==worker1"] } }
    const shop = await deployed([1, 2], { source: "/srv/static", deploy })
    expect(await shop.run("stack", "rollback", "shop")).toMatchObject({ code: 0 })
    expect(served(shop)).toBe("app 1, assets 1")
  })

  it("runs in an automatic rollback", async () => {
    const shop = await deployed([1])
    shop.save(...projectOf(2, { isBroken: true }))
    await shop.deploys(4)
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
