import { expect, it } from "vitest"
import { prepareChange } from "../../../../cli/watch/app/prepare-change.ts"
import { Checkout } from "../../../client/deploy/project.ts"
import { press } from "./screen.ts"
import { screenText, stacksScreen } from "./stacks.ts"

async function releases(...minors: ReadonlyArray<number>): Promise<Checkout> {
  const shop = new Checkout()
  for (const minor of minors) {
    shop.save({ web: { image: `nginx:1.${minor}` } })
    await shop.deploys()
  }
  return shop
}

function propose(shop: Checkout, keys: ReadonlyArray<string>) {
  const { prompt } = press(stacksScreen(shop), ["1", "0", ...keys, "U"])
  const change = prompt?.type === "change" ? prompt.change : undefined
  return prepareChange(shop.engine(), change?.type === "stack rollback" ? change : expect.fail("nothing is asked"))
}

it.each([
  ["undoes the latest release", [], "nginx:1.26"],
  ["returns to an earlier release", ["G"], "nginx:1.25"],
])("U %s after showing the plan", async (_, keys, image) => {
  const shop = await releases(25, 26, 27)
  const { lines, apply } = await propose(shop, keys)
  expect(lines.join("\n")).toContain(`image nginx:1.27 -> ${image}`)
  await apply(shop.engine())
  shop.cluster.run("1m")
  expect(screenText(stacksScreen(shop))).toMatch(new RegExp(`4 rollback to \\d +good.* 1/1 +running +${image}\n`, "s"))
})

it("does not roll back a stack that has changed since its plan was shown", async () => {
  const shop = await releases(26, 27)
  const { apply } = await propose(shop, [])
  await shop.run("service", "update", "--env-add", "A=1", "shop_web")
  await expect(apply(shop.engine())).rejects.toThrow("nothing was done")
})

it("does not call a cluster healthy while a stack is at a failed release", async () => {
  const shop = new Checkout()
  for (const command of ["sleep 1d", "false"])
    await shop.deploy(
      `services: { a: { image: alpine, command: "${command}", deploy: { update_config: { failure_action: rollback } } } }`,
    )
  expect(screenText(stacksScreen(shop))).toContain("release 2 of shop failed")
})
