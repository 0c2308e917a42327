import { readFileSync } from "node:fs"
import { expect, it, onTestFinished, vi } from "vitest"
import { Checkout } from "../cli/deploy/project.ts"
import { screenText, stacksScreen } from "../cli/watch/app/stacks.ts"

const blocks = (page: string, language: string): ReadonlyArray<string> =>
  [...page.matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, name, text = ""]) => (name === language ? text : []))

const silenced = " >/dev/null 2>&1"

async function outputOf(shop: Checkout, command: string): Promise<string> {
  const [, content, file] = /^echo (.*) > (\S+)$/.exec(command) ?? []
  if (file) {
    shop.write(file, `${content}\n`)
    return ""
  }
  if (command.startsWith("sleep ")) {
    shop.cluster.run(Number(command.split(" ")[1]) * 1000)
    return ""
  }
  if (command === "drydock watch --view stacks") {
    for (let step = 0; step < 1000 && !screenText(stacksScreen(shop)).includes(" 1/3 "); step++) shop.cluster.run(20)
    return screenText(stacksScreen(shop, 14))
  }

  const { code, text } = await shop.run(...command.replace(silenced, "").split(" ").slice(1))
  expect(code, text).toBe(0)
  return command.endsWith(silenced) ? "" : text
}

// With --update, this writes the output into the guides.
it.each(["deploying", "projects", "terminal"])("docs/%s.md shows what its commands print", async (name) => {
  vi.stubEnv("TZ", "UTC")
  onTestFinished(() => void vi.unstubAllEnvs())
  const page = readFileSync(`docs/${name}.md`, "utf8")
  const shop = new Checkout()
  shop.write("compose.yaml", blocks(page, "yaml")[0] ?? "")
  shop.write("site/index.html", "Hello\n")
  shop.track(".")
  const commits = ["3f2a91c", "b7e04d5"]

  let actual = page
  expect(blocks(page, "console")).not.toEqual([])
  for (const block of blocks(page, "console")) {
    let session = ""
    for (const [line, VERSION, command = ""] of block.matchAll(/^\$ (?:VERSION=(\d) )?(.*)\n/gm)) {
      if (command.startsWith("echo") || Number(VERSION) > 1) commits.shift()
      shop.parts = { env: { DOCKER_CONFIG: shop.folder, USER: "ada", DRYDOCK_COMMIT: commits[0], VERSION } }
      session += line + (await outputOf(shop, command))
    }
    actual = actual.replace(block, () => session)
  }
  await expect(actual).toMatchFileSnapshot(`../../docs/${name}.md`)
})
