import { spawnSync } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { transformSync } from "rolldown/utils"
import { describe, expect, it } from "vitest"
import { Cluster } from "../sim/index.ts"
import { bundledDependencies } from "./manifests.ts"
import { manualPages, readPage } from "./support/manual.ts"

const besideCode = [
  "raft/README.md",
  "test/README.md",
  "nodes/transport/README.md",
  "packaging/README.md",
  "sim/README.md",
  "sim/actions/README.md",
  "sim/programs/README.md",
  "test/releases/README.md",
]
const pages = [...besideCode, "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "DEPENDENCIES.md", ...manualPages]

/** The anchors of a page, as GitHub makes them from its headings. */
const anchors = (page: string): ReadonlyArray<string> =>
  [...readFileSync(page, "utf8").matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-"),
  )

describe("the documentation", () => {
  it.each(pages)("has no broken link in %s", (page) => {
    for (const [, path = "", anchor] of readFileSync(page, "utf8").matchAll(/\]\(([^)#:]*)(?:#([^)]*))?\)/g)) {
      const target = path === "" ? page : join(dirname(page), path)
      expect(existsSync(target), `link to ${path}`).toBe(true)
      if (anchor !== undefined) expect(anchors(target), `link to ${path}#${anchor}`).toContain(anchor)
    }
  })

  it.each(pages)("names only files that exist in %s", (page) => {
    const named =
      /`((?:core|raft|scheduler|compose|nodes|client|sim|rehearsal|cli|web|test|testbed|bench|tools|packaging|examples)\/[\w./-]+)`/g
    const missing = [...readFileSync(page, "utf8").matchAll(named)].filter(([, path = ""]) => !existsSync(path))
    expect(missing.map(([path]) => path)).toEqual([])
  })

  it.each([
    ["backup", "## Quorum is lost"],
    ["daemon", "## Install"],
    ["upgrading", "## Downgrade"],
    ["migrating", "#go-back-by-hand"],
    ["migrating", "#migrate-a-compose-project"],
    ["chaos", "#steps-and-properties"],
    ["reliability", "#steps-and-properties"],
  ])("keeps what messages of earlier releases promise in %s.md: %s", (page, text) => {
    expect(readPage(page)).toContain(text)
  })

  it("has the library's reference as its types give it", () => {
    const { status, stderr } = spawnSync(process.execPath, ["tools/library-reference.mjs", "--check"], {
      encoding: "utf8",
    })
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" })
  })

  it("shows the election property as the example project has it, in at most 15 lines", () => {
    const example = readFileSync("examples/testing/election.test.ts", "utf8")
    expect(readFileSync("docs/getting-started/chaos.md", "utf8")).toContain(example)
    expect(example.trimEnd().split("\n").length).toBeLessThanOrEqual(15)
  })

  it.each([
    ["chaos", 1, "stack.test.ts"],
    ["testing-tools", 0, "autoscaler.test.ts"],
    ["state-machines", 0, "lock.ts"],
    ["state-machines", 1, "lock.test.ts"],
  ])("takes an example of %s.md (%i) from %s, which the example project runs", (page, index, file) => {
    const shown = [...readPage(page).matchAll(/^```ts\n(.*?)^```/gms)][index]?.[1]
    expect(readFileSync(`examples/testing/${file}`, "utf8")).toContain(shown ?? expect.unreachable("no such example"))
  })

  it("shows the HTTPS example as it is", () => {
    const withoutTitle = readFileSync("examples/https/compose.yaml", "utf8").replace(/^#.*\n/, "")
    expect(readFileSync("docs/guides/https.md", "utf8")).toContain(withoutTitle)
  })

  it("has a line for every dependency, and no line for what is not one", () => {
    const manifest: Record<"peerDependencies" | "devDependencies", object> = JSON.parse(
      readFileSync("package.json", "utf8"),
    )
    const rows = [...readFileSync("DEPENDENCIES.md", "utf8").matchAll(/^\| ([^|]+) \|/gm)]
    const named = rows.flatMap((row) => (row[1] ?? "").split(",").map((name) => name.trim()))
    const { peerDependencies, devDependencies } = manifest
    const declared = Object.keys({ ...bundledDependencies(), ...peerDependencies, ...devDependencies })
    expect(named.filter((name) => name !== "package" && !name.startsWith("---")).sort()).toEqual(declared.sort())
  })
})

// The tests in docs/getting-started/testing.md, run as they stand there; their `it` is this file's.
const examples = readFileSync("docs/getting-started/testing.md", "utf8").match(/^it\(.*?^\}\)$/gms) ?? []
const body = transformSync("examples.ts", examples.join("\n")).code
describe("the examples in docs/getting-started/testing.md", () => {
  new Function("Cluster", "expect", "it", body)(Cluster, expect, it)
})
