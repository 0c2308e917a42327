import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { Checkout } from "../cli/deploy/project.ts"

const page = readFileSync("docs/deploying.md", "utf8")

async function outputOf(shop: Checkout, command: string): Promise<string> {
  const [, VERSION = "", line = "", silenced] = /^(?:VERSION=(\d) )?(.*?)( >\/dev\/null 2>&1)?$/.exec(command) ?? []
  const [program, ...args] = line.split(" ")
  if (program === "sleep") {
    shop.cluster.run(Number(args[0]) * 1000)
    return ""
  }

  shop.parts = { env: { DOCKER_CONFIG: shop.folder, USER: "ada", VERSION } }
  const { code, text } = await shop.run(...args)
  expect(code, text).toBe(0)
  return silenced ? "" : text.replace(/\b[a-z\d]{25}\b/g, "...").replace(/(\d\d:\d\d):\d\d/g, "$1:00")
}

// With --update, this writes the output into the guide.
it("the guide to deploys shows what its commands print", async () => {
  const shop = new Checkout()
  shop.write("compose.yaml", /^```yaml\n(.*?)^```/ms.exec(page)?.[1] ?? "")

  let actual = page
  for (const [step, command = ""] of page.matchAll(/^\$ ([^\n]*)\n.*?(?=^\$ |^```)/gms)) {
    const output = await outputOf(shop, command)
    actual = actual.replace(step, () => `$ ${command}\n${output}`)
  }
  await expect(actual).toMatchFileSnapshot("../../docs/deploying.md")
  expect(["web", "worker"].map((service) => shop.shell(service, "echo $VERSION"))).toEqual(["1", "1"])
})
