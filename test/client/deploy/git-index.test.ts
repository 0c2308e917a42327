import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { ignoredByGit, trackedIn, withoutGit } from "../../../client/deploy/checkout.ts"
import { trackedPaths } from "../../../client/deploy/git-index.ts"

const committed = [
  "site/schema.sql",
  "site/index.html",
  "site/build/app.js",
  `site/build/${"long".repeat(50)}/é.js`,
  "dist/a.js",
]
const ignored = ["site/dump.sql", "site/build/cache/b.js", "site/build/c.js", "dist/b.js"]

/** A repository with committed files that its ignore rules match. Returns the folder of its checkout. */
function repository(init = "", after = "", checkout = "main"): string {
  const home = realpathSync(mkdtempSync(join(tmpdir(), "drydock-index-")))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const write = (folder: string, name: string, text = ""): void => {
    mkdirSync(dirname(join(home, folder, name)), { recursive: true })
    writeFileSync(join(home, folder, name), text)
  }
  for (const name of committed) write("main", name)
  write("main", ".gitignore", "*.sql\nbuild/\ndist\n")
  for (const line of [
    `init -q ${init}`,
    "add -f .",
    "-c user.name=a -c user.email=a@example.com commit -qm a",
    after || "status",
  ])
    execFileSync("git", line.trim().split(" "), { cwd: join(home, "main"), stdio: "ignore" })
  for (const name of ignored) write(checkout, name)
  return join(home, checkout)
}

it.each([
  ["an index of version 2", "", "", "main"],
  ["an index of version 3", "", "update-index --skip-worktree site/index.html", "main"],
  ["an index of version 4", "", "update-index --index-version 4", "main"],
  ["a split index", "", "update-index --split-index", "main"],
  ["SHA-256", "--object-format=sha256", "", "main"],
  ["a worktree", "", "worktree add ../other", "other"],
])(
  "without git, a repository with %s has the tracked and ignored files that git lists",
  async (_, init, after, checkout) => {
    const root = repository(init, after, checkout)
    const listings = () =>
      [".", "site", "site/build", "dist", "site/schema.sql"].map((name) => ({
        tracked: trackedIn(join(root, name)).toSorted(),
        ignored: ignoredByGit(join(root, name))?.toSorted(),
      }))
    expect(await withoutGit(async () => listings())).toEqual(listings())
  },
)

it("an index that is cut off anywhere gives only names that it had", () => {
  const root = repository("", "update-index --index-version 4")
  const index = readFileSync(join(root, ".git/index"))
  for (let length = 0; length < index.length; length += 7) {
    writeFileSync(join(root, ".git/index"), index.subarray(0, length))
    expect([".gitignore", ...committed]).toEqual(expect.arrayContaining([...trackedPaths(root)]))
  }
})
