import { expect, it, onTestFinished, vi } from "vitest"
import { TwoSwarms } from "../cli/migrate/two-swarms.ts"
import { screenText, stacksScreen } from "../cli/watch/app/stacks.ts"
import { Checkout } from "../client/deploy/project.ts"
import { pathOfPage, readPage } from "../support/manual.ts"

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

  const [line = "", exitCode = "0"] = command.replace(silenced, "").replace(" < /dev/null", "").split(" # exits with ")
  const args = [...line.matchAll(/"([^"]*)"|\S+/g)].slice(1).map(([word, quoted]) => quoted ?? word)
  // A rehearsal looks for its file in the folder of the process.
  if (args[0] === "rehearse") args.push(`${shop.folder}/${args.pop()}`)
  const { code, text } = await shop.run(...args)
  expect(code, text).toBe(Number(exitCode))
  return command.endsWith(silenced) ? "" : text.replaceAll(`${shop.folder}/`, "")
}

/** Without what a small change of timing changes: times, IDs, the choice among equal nodes, and the order of lines. */
const steadyLines = (output: string): ReadonlyArray<string> =>
  output
    .replace(/\d\d:\d\d:\d\d(\.\d+)?|\b\d+(\.\d+)? ?(ms|s|seconds?)\b|less than a second/gi, "TIME")
    .replace(/\b([a-z\d]{64}|[a-z\d]{25}|[a-z\d]{12})\b/g, "ID")
    .replace(/aside-\w{8}/g, "aside-ID")
    .replace(/\b(manager|worker)\d\b/g, "NODE")
    .replace(/(shop_\w+)\.\d/g, "$1.SLOT")
    .split("\n")
    .map((line) => line.replace(/ +/g, " ").trim())
    .sort()

/** A line of three dots stands for lines that the guide leaves out. */
function isAlike(shown: string, printed: string): boolean {
  const [expected, actual] = [steadyLines(shown), steadyLines(printed)]
  if (expected.includes("...")) return expected.every((line) => line === "..." || actual.includes(line))
  return expected.join("\n") === actual.join("\n")
}

/** Their output is compared letter by letter. */
const exactGuides = ["deploying", "projects", "terminal"]

/** Runs a guide's commands. `run` also gets the text before the block. With --update, this writes the output into the guide. */
async function expectOutput(
  name: string,
  run: (command: string, version: string | undefined, before: string) => Promise<string>,
): Promise<void> {
  const page = readPage(name)
  expect(blocks(page, "console")).not.toEqual([])

  let actual = ""
  for (const { 0: whole, 1: text = "", 2: block, index } of page.matchAll(/(.*?^```console\n)(.*?)(?=^```)|.+/gms)) {
    if (block === undefined) {
      actual += whole
      continue
    }
    let session = ""
    for (const step of block.split(/^(?=\$ )/m)) {
      const [line = "", version, command = ""] = /^\$ (?:VERSION=(\d) )?(.*)\n/.exec(step) ?? []
      const printed = line + (await run(command, version, page.slice(0, index) + text))
      session += !exactGuides.includes(name) && isAlike(step, printed) ? step : printed
    }
    actual += text + session
  }
  await expect(actual).toMatchFileSnapshot(pathOfPage(name))
}

async function deployOnWorker(shop: Checkout): Promise<void> {
  await outputOf(shop, "drydock node update --availability pause manager1")
  await outputOf(shop, "drydock stack deploy --detach -c compose.yaml shop")
  shop.cluster.converge()
  await outputOf(shop, "drydock node update --availability active manager1")
}

/** What a guide says has happened before its first command. */
const preparations: Readonly<Record<string, (shop: Checkout) => Promise<void>>> = {
  maintenance: deployOnWorker,
  troubleshooting: async (shop) => {
    await deployOnWorker(shop)
    shop.cluster.act({ do: "crash", host: "worker1" })
    shop.cluster.run(60_000)
  },
}

it.each([...exactGuides, "backup", "checks", "connecting", "maintenance", "operating", "rehearsal", "troubleshooting"])(
  "%s.md shows what its commands print",
  async (name) => {
    vi.stubEnv("TZ", "UTC")
    onTestFinished(() => void vi.unstubAllEnvs())
    const page = readPage(name)
    const shop = new Checkout()
    shop.write("compose.yaml", blocks(page, "yaml")[0] ?? "")
    shop.write("site/index.html", "Hello\n")
    shop.track(".")
    await preparations[name]?.(shop)

    const commits = ["3f2a91c", "b7e04d5"]
    await expectOutput(name, (command, VERSION) => {
      if (command.startsWith("echo") || Number(VERSION) > 1) commits.shift()
      // A guide shows tables as a terminal does, and progress as a log does.
      const isTerminal = command.startsWith("drydock stack history ")
      shop.parts = { isTerminal, env: { DOCKER_CONFIG: shop.folder, USER: "ada", DRYDOCK_COMMIT: commits[0], VERSION } }
      return outputOf(shop, command)
    })
  },
)

it("each example of docs/concepts/data.md shows what its commands print, on a cluster of its own", async () => {
  const clusters = new Map<string, Checkout>()
  await expectOutput("data", async (command, _, before) => {
    const file = blocks(before, "yaml").at(-1) ?? ""
    const shop = clusters.get(file) ?? new Checkout({ workers: 3 }, { servesMachines: true })
    if (!clusters.has(file)) {
      clusters.set(file, shop)
      shop.write("compose.yaml", file)
      shop.write("site/index.html", "Hello\n")
      shop.track(".")
      await outputOf(shop, "drydock node update --availability drain manager1")
    }
    return outputOf(shop, command)
  })
})

it("docs/guides/migrating.md shows the plan for its stack", async () => {
  const site = new TwoSwarms({ shop: blocks(readPage("migrating"), "yaml")[0] ?? "" })
  await expectOutput("migrating", async (command) => {
    const { exitCode, output } = await site.migrate(...command.split(" ").slice(2))
    expect(exitCode, output).toBe(0)
    return output
  })
})
