import { describe, expect, it } from "vitest"
import { Shop, server } from "../../support/shop.ts"

/** It has a row in a named volume, in a data folder, and in a shipped folder. */
async function filled(): Promise<Shop> {
  const shop = new Shop({ workers: 0 })
  shop.save({ app: { ...server, volumes: ["db:/db", "./uploads:/uploads", "./site:/site"] } }, { volumes: { db: {} } })
  shop.write("site/index.html", "")
  shop.track("site")
  await shop.deploys()
  shop.shell("app", "for name in db uploads site; do echo $name >/$name/row; done")
  shop.settle()
  return shop
}

async function rowsAfterDeploy(shop: Shop): Promise<string> {
  shop.cluster.run("20s")
  await shop.deploys()
  return shop.each("app", "cat /db/row /uploads/row /site/row").join()
}

describe("a project's data folders", () => {
  it("outlast a prune after down", async () => {
    const shop = await filled()
    await shop.does("compose down --yes")
    shop.cluster.run("1m")
    await shop.does("volume prune --all --force")
    expect(await rowsAfterDeploy(shop)).toBe("uploads site")
  })

  it("outlast down --volumes with --keep-folders, also without the project's files", async () => {
    const shop = await filled()
    shop.parts = { cwd: "/" }
    expect(await shop.does("compose -p shop down --volumes --yes --keep-folders")).toContain("the data of ./uploads")
    shop.parts = {}
    expect(await rowsAfterDeploy(shop)).toBe("uploads site")
  })

  it("outlast down --volumes --yes, as under docker compose", async () => {
    const shop = await filled()
    expect(await shop.does("compose down --volumes --yes")).toContain("--keep-folders=false")
    expect(await rowsAfterDeploy(shop)).toBe("uploads site")
  })

  it("are deleted with --keep-folders=false, also after a down that has kept them", async () => {
    const shop = await filled()
    await shop.does("compose down --volumes --yes")
    await shop.does("compose down --volumes --yes --keep-folders=false")
    expect(await rowsAfterDeploy(shop)).toBe("")
  })

  it.each([
    ["", "uploads site"],
    ["y", ""],
  ])("get a question of their own in a terminal, where the answer '%s' leaves '%s'", async (answer, rows) => {
    const shop = await filled()
    const answers = ["y", answer]
    shop.input = {
      isTerminal: true,
      get text() {
        return `${answers.shift()}\n`
      },
    }
    expect(await shop.does("compose down --volumes")).toContain("Also delete what the services wrote to")
    expect(await rowsAfterDeploy(shop)).toBe(rows)
  })
})
