import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, resolve } from "node:path"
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

it.each([
  ["a worktree", "", "worktree add ../other", "other"],
  ["a checkout whose .git is a file, as a submodule's is,", "--separate-git-dir ../data", "", "main"],
])("without git, %s ignores what info/exclude names", async (_, init, after, checkout) => {
  const root = repository(init, after, checkout)
  const exclude = execFileSync("git", ["rev-parse", "--git-path", "info/exclude"], { cwd: root, encoding: "utf8" })
  writeFileSync(resolve(root, exclude.trim()), "notes.txt\n")
  writeFileSync(join(root, "site/notes.txt"), "")
  expect(await withoutGit(async () => ignoredByGit(join(root, "site")))).toContain("notes.txt")
})

it("a split index does not track what it has deleted from its shared index", () => {
  const root = repository()
  const git = (...args: Array<string>): string =>
    execFileSync("git", ["-c", "splitIndex.maxPercentChange=100", ...args], { cwd: root, encoding: "utf8" })
  // Enough files for runs of equal words in the bitmap.
  const names = Array.from({ length: 400 }, (_, index) => `file${1000 + index}`)
  for (const name of names) writeFileSync(join(root, name), "")
  git("add", ".")
  git("update-index", "--split-index")
  git("rm", "-qf", "--cached", "site/schema.sql", "file1003", ...names.slice(170, 350))
  expect(trackedPaths(root).toSorted()).toEqual(git("ls-files", "-z").split("\0").filter(Boolean).sort())
})

it("an index that is cut off anywhere gives only names that it had", () => {
  const root = repository("", "update-index --index-version 4")
  const index = readFileSync(join(root, ".git/index"))
  for (let length = 0; length < index.length; length += 7) {
    writeFileSync(join(root, ".git/index"), index.subarray(0, length))
    expect([".gitignore", ...committed]).toEqual(expect.arrayContaining([...trackedPaths(root)]))
  }
})
