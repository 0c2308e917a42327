import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

/** `mounts`: those of one service each, with @ for the checkout. */
function checkout(mounts: ReadonlyArray<string>, files: ReadonlyArray<string> = ["uploads/.gitkeep"]): Checkout {
  const shop = new Checkout()
  for (const name of files) shop.write(name, "")
  shop.track(...files)
  save(shop, mounts)
  return shop
}

function save(shop: Checkout, mounts: ReadonlyArray<string>): void {
  const services = mounts.map((mount, index) => [
    `s${index}`,
    { ...sleeper, volumes: [mount.replace("@", shop.folder)] },
  ])
  shop.save(Object.fromEntries(services))
}

/** Whose folder the first service has. */
async function ownerAfterDeploy(shop: Checkout): Promise<string> {
  await shop.deploys()
  const format = "{{(index .Spec.TaskTemplate.ContainerSpec.Mounts 0).Type}}"
  const { text } = await shop.run("service", "inspect", "--format", format, "shop_s0")
  return { bind: "the node's", volume: "the project's" }[text.trim()] ?? text
}

describe("an absolute path into the checkout", () => {
  it.for<readonly [string, string, ReadonlyArray<string>, ReadonlyArray<string>?]>([
    ["with only placeholders", "the node's", ["@/uploads:/u"], ["uploads/.gitignore", "uploads/2024/.keep"]],
    ["that only another service writes to", "the node's", ["@/uploads:/u:ro", "@/uploads:/u"]],
    ["within such a folder", "the node's", ["@/uploads/a:/u:ro", "@/uploads:/u"], ["uploads/a/.gitkeep"]],
    ["that nobody writes to", "the project's", ["@/uploads:/u:ro"]],
    ["with a tracked file", "the project's", ["@/uploads:/u"], ["uploads/.gitkeep", "uploads/logo.png"]],
    ["that another service mounts relatively", "the project's", ["@/uploads:/u", "./uploads:/u"]],
  ])("%s is %s", async ([, owner, mounts, files]) => {
    expect(await ownerAfterDeploy(checkout(mounts, files))).toBe(owner)
  })

  it("stays the project's once it has data, also after the stack was removed", async () => {
    const shop = checkout(["./uploads:/u"])
    await shop.deploys()
    shop.shell("s0", "echo photo >/u/photo")
    save(shop, ["@/uploads:/u"])
    expect(await ownerAfterDeploy(shop)).toBe("the project's")

    await shop.run("stack", "rm", "--detach=false", "shop")
    await shop.deploys()
    expect(shop.shell("s0", "cat /u/photo")).toContain("photo")
  })
})
