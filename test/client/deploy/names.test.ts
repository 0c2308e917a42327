import { expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

const long = "subscription-consumer-generic-metrics-distributions-and-sets"

it.each(["search.indexer", "web_", `${long}-too`])(
  "the service %s is refused at its line, and the advice keeps its DNS name",
  async (key) => {
    const shop = new Checkout()
    const store = { ...sleeper, image: "nginx", command: undefined }
    shop.save({ client: sleeper, [key]: store })
    const text = await shop.deploys(1)
    expect(text).toMatch(/compose\.yaml:9\b/)
    expect(text).not.toContain("rpc error")

    const [, renamed = "", alias] = /rename it to (\S+), .*aliases: \[(.*)\]/.exec(text) ?? []
    shop.save({ client: sleeper, [renamed]: { ...store, networks: { default: { aliases: [alias] } } } })
    await shop.deploys()
    expect(shop.shell("client", `wget -qO- http://${key}`)).toContain(`shop_${renamed}`)
  },
)

it("a long name fits with the shorter project name that the refusal gives", async () => {
  const shop = new Checkout()
  shop.save({ [long]: sleeper })
  const [, name = ""] = /-p (\S+)/.exec(await shop.deploys(1)) ?? []
  await shop.deploys(0, "-p", name)
})

it("a deployed project is not told to change its name, which would change its volumes", async () => {
  const shop = new Checkout()
  shop.save({ web: sleeper })
  await shop.deploys()
  shop.save({ web: sleeper, [long]: sleeper })
  expect(await shop.deploys(1)).toContain("rename it to")
  await shop.deploys(0, "web")
})

it.each([
  ["networks", {}],
  ["secrets", { file: "compose.yaml" }],
  ["configs", { content: "text" }],
])("a long name under %s is refused with a name that works", async (kind, declared) => {
  const shop = new Checkout()
  const web = { ...sleeper, [kind]: [long] }
  shop.save({ web }, { [kind]: { [long]: declared } })
  const [, name] = /"name: (\S+)"/.exec(await shop.deploys(1)) ?? []
  shop.save({ web }, { [kind]: { [long]: { ...declared, name } } })
  await shop.deploys()
})
