import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

const mounting = (...volumes: ReadonlyArray<string>) => ({ app: { ...sleeper, volumes }, other: sleeper })

async function rollBack(shop: Checkout): Promise<void> {
  expect(await shop.run("stack", "rollback", "--change-volumes", "shop")).toMatchObject({ code: 0 })
}

/** Its ./site has a file that git ignores. */
function siteWithBuild(): Checkout {
  const shop = new Checkout()
  shop.save(mounting("./site:/site:ro"))
  shop.write(".gitignore", "built.js\n")
  shop.write("site/index.html", "page")
  shop.write("site/built.js", "script")
  shop.track(".")
  return shop
}

describe("after a rollback, a deploy", () => {
  it("ships ignored files again, also after a deploy of another service", async () => {
    const shop = siteWithBuild()
    shop.save(mounting())
    await shop.deploys()
    shop.save(mounting("./site:/site:ro"))
    await shop.deploys(0, "--path", "./site=all")
    await rollBack(shop)

    shop.save({ ...mounting("./site:/site:ro"), other: { ...sleeper, environment: { A: "1" } } })
    await shop.deploys(0, "other")
    await shop.deploys()
    expect(shop.shell("app", "cat /site/built.js")).toBe("script")
  })

  it("does not repeat an answer that contradicts the release that runs", async () => {
    const shop = siteWithBuild()
    await shop.deploys()
    await shop.deploys(0, "--path", "./site=all")
    await rollBack(shop)
    await shop.deploys()
    expect(shop.shell("app", "ls /site")).toBe("index.html")
  })

  it.each([
    ["empty", "./data", "/data/rows", "written"],
    ["seed", "./data", "/data/rows", "local\nwritten"],
    ["seed", "./data/rows", "/data", "local\nwritten"],
  ])("mounts the volume of the answer %s for %s without asking, with its data", async (answer, path, file, rows) => {
    const shop = new Checkout()
    shop.save(mounting())
    shop.track(".")
    await shop.deploys()
    shop.write("data/rows", "local\n")
    shop.save(mounting(`${path}:/data`))
    await shop.deploys(0, "--path", `${path}=${answer}`)
    shop.shell("app", `echo written >>${file}`)
    await rollBack(shop)

    await shop.deploys()
    expect(shop.shell("app", `cat ${file}`)).toBe(rows)
  })

  it.each([
    ["by its memory", []],
    ["by the same flag", ["--path", "./data=seed"]],
  ])("seeds a volume that no container has created, %s", async (_, flags) => {
    const shop = new Checkout()
    const db = { ...sleeper, volumes: ["./data:/data"] }
    shop.save({ app: sleeper })
    await shop.deploys()
    shop.write("data/rows", "local\n")
    shop.save({ app: sleeper, db: { ...db, image: "alpine:missing" } })
    await shop.deploys(4, "--timeout", "1m", "--path", "./data=seed")

    shop.save({ app: sleeper, db })
    expect(await shop.deploys(0, ...flags)).toContain("starts as a copy")
    expect(shop.shell("db", "cat /data/rows")).toBe("local")
  })
})
