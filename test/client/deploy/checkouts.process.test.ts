import { execFileSync } from "node:child_process"
import { chmodSync, rmSync } from "node:fs"
import { join } from "node:path"
import { Readable } from "node:stream"
import fc from "fast-check"
import { afterEach, expect, it, vi } from "vitest"
import { isIgnored, parseIgnoreRules } from "../../../client/deploy/gitignore.ts"
import { Checkout, sleeper } from "./project.ts"

afterEach(() => vi.unstubAllEnvs())

function mounting(volumes: string[], files: Record<string, string> = {}): Checkout {
  const shop = new Checkout()
  shop.save({ app: { ...sleeper, volumes } })
  for (const [name, text] of Object.entries(files)) shop.write(name, text)
  return shop
}

const sh = ({ folder }: Checkout, script: string): string =>
  execFileSync("sh", ["-ec", script], { cwd: folder, encoding: "utf8", stdio: "pipe" })
const commit = "git -c user.name=a -c user.email=a@example.invalid commit -qm files"
const site = { ".gitignore": ".env\n", "site/.env": "TOKEN=1", "site/page": "hello" }

it.each([
  ["git is not installed", () => vi.stubEnv("PATH", "/no/such")],
  ["there is no .git", (shop: Checkout) => sh(shop, "rm -rf .git")],
  [".git leads nowhere", (shop: Checkout) => sh(shop, "rm -rf .git; echo 'gitdir: /no/such' > .git")],
  ["the folder is not tracked yet", (shop: Checkout) => sh(shop, "git rm -r --cached site")],
])("asks once about ignored files if %s", async (_, prepare) => {
  const shop = mounting(["./site:/site:ro"], site)
  shop.track(".")
  prepare(shop)
  expect(await shop.deploys(1)).toContain("./site has .env, which a .gitignore excludes")
  await shop.deploys(0, "--path", "site=ship")
  await shop.deploys()
  expect(shop.shell("app", "ls -A /site")).toBe("page")
})

it("leaves ignored files out in a git hook", async () => {
  const shop = mounting(["./site:/site"], site)
  shop.track(".")
  for (const name of ["GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"]) vi.stubEnv(name, ".git")
  await shop.deploys()
  expect(shop.shell("app", "ls -A /site")).toBe("page")
})

it("refuses a repository that git does not trust", async () => {
  const shop = mounting(["./site:/site:ro"], site)
  shop.track(".")
  for (const name of ["GIT_TEST_ASSUME_DIFFERENT_OWNER", "GIT_CONFIG_NOSYSTEM"]) vi.stubEnv(name, "1")
  vi.stubEnv("GIT_CONFIG_GLOBAL", "/dev/null")
  expect(await shop.deploys(1)).toContain("run: git config --global --add safe.directory")
})

it("ships a mounted folder that is ignored whole", async () => {
  const shop = mounting(["./dist:/dist:ro", "./certs:/certs:ro"], {
    ".gitignore": "dist/\n*.pem",
    "dist/a": "1",
    "certs/a.pem": "2",
  })
  shop.track(".")
  await shop.deploys()
  expect(shop.shell("app", "cat /dist/a /certs/a.pem")).toBe("12")
})

it("reads nested .gitignore files as git does", () => {
  const names = ["b", ".env", "ab", "a/b", "a/a/b", "a/a/.env", "c/a", "c/b/a b"]
  const shop = mounting([], Object.fromEntries(names.map((name) => [name, ""])))
  sh(shop, "git init -q; rm compose.yaml")
  const part = fc.constantFrom("a", "b", "*", "**", "?", ".env", "*b", "[a-c]", "[!a]*", "[[:digit:]]", "A", "a\\ b")
  const path = fc.array(part, { minLength: 1, maxLength: 3 }).map((parts) => parts.join("/"))
  const line = fc.tuple(fc.constantFrom("", "", "!", "/", "#"), path, fc.constantFrom("", "", "/", " ", "\r"))
  const file = fc.array(line, { maxLength: 4 }).map((lines) => lines.map((words) => `${words.join("")}\n`).join(""))
  fc.assert(
    fc.property(file, file, (outer, inner) => {
      shop.write(".git/patterns", outer)
      shop.write("a/.gitignore", inner)
      const rules = [parseIgnoreRules(outer, "/top"), parseIgnoreRules(inner, "/top/a")]
      const isKept = (name: string): boolean =>
        name
          .split("/")
          .every((_, at, parts) => !isIgnored(rules, `/top/${parts.slice(0, at + 1).join("/")}`, at < parts.length - 1))
      expect(names.filter(isKept).sort().join("\n")).toBe(
        sh(shop, "git ls-files -o -X .git/patterns --exclude-per-directory .gitignore -x .gitignore").trim(),
      )
    }),
    {
      examples: [
        ["/a/a/\n", "!a/\n"],
        ["\uFEFF.env\n", ""],
      ],
    },
  )
})

it("ships ignored files when asked, and then refuses a clone that lacks them", async () => {
  const shop = mounting(["./site:/site:ro"], site)
  shop.track(".")
  await shop.deploys(0, "--path", "site=all")
  shop.write("site/.env", "TOKEN=2")
  await shop.deploys()
  rmSync(join(shop.folder, "site/.env"))
  expect(await shop.deploys(1)).toContain("./site lacks .env")
  expect(shop.shell("app", "cat /site/.env")).toBe("TOKEN=2")
  await shop.deploys(0, "--path", "site=all")
  await shop.deploys()
})

it.each([
  ["rm -r site", "./site is missing here"],
  ["rm -r site/*", "./site is empty here"],
  ["git sparse-checkout set site/other", "./site lacks theme"],
  [
    "git rm -r site/theme; mkdir site/theme; git update-index --add --cacheinfo 160000,$(git rev-parse HEAD),site/theme",
    "./site lacks theme",
  ],
  ["sed -i s,./site:,./typo:, compose.yaml", "./typo has no files, and would replace"],
])("keeps shipped files after: %s", async (script, reason) => {
  const shop = mounting(["./site:/site"], { "site/page": "", "site/theme/style": "red" })
  shop.track(".")
  await shop.deploys()
  sh(shop, `${commit}; ${script}`)
  expect(await shop.deploys(1)).toContain(reason)
  expect(shop.shell("app", "cat /site/theme/style")).toBe("red")
})

it("ships a tracked file into a folder that was empty at first, unless the user has called it data", async () => {
  const shop = mounting(["./guessed:/guessed", "./chosen:/chosen"])
  await shop.deploys(0, "--path", "chosen=empty")
  shop.shell("app", "printf kept- > /guessed/upload")
  for (const name of ["guessed", "chosen"]) shop.write(`${name}/file`, name)
  shop.track(".")
  await shop.deploys()
  expect(shop.shell("app", "cat /guessed/upload /guessed/file; ls /chosen")).toBe("kept-guessed")
})

it("names untracked files in a folder that was empty at first until the user chooses, and keeps its data either way", async () => {
  const shop = mounting(["./files:/files", "./data:/data"])
  await shop.deploys()
  shop.shell("app", "printf kept- | tee /files/a /data/a")
  for (const name of ["files", "data"]) shop.write(`${name}/b`, name)
  expect(await shop.deploys()).toMatch(/no changes\n.*\n.*--path .\/data=ship.*\n.*\n.*\n.*--path .\/files=ship/)
  expect(shop.shell("app", "cat /data/* /files/*")).toBe("kept-kept-")
  await shop.deploys(0, "--path", "files=ship", "--path", "data=empty")
  expect(await shop.deploys()).not.toContain("--path")
  expect(shop.shell("app", "cat /data/* /files/*")).toBe("kept-kept-files")
})

it.each([[[]], [["./renamed:/data"]], [["/data"]]])(
  "detaches a path's volume only when told to, if the mounts become %j",
  async (volumes) => {
    const shop = mounting(["./data:/data"])
    await shop.deploys()
    shop.shell("app", "echo row > /data/rows")
    shop.save({ app: { ...sleeper, volumes } })
    expect(await shop.deploys(1)).toContain("--path ./data=detach")
    await shop.deploys(0, "--path", "data=detach")
    shop.save({ app: { ...sleeper, volumes: ["./data:/data"] } })
    await shop.deploys(0, "--path", "renamed=detach", "--path", "shop_app.1_data-bd4741=detach")
    expect(shop.shell("app", "cat /data/rows")).toBe("row")
  },
)

it("asks about each path in a terminal, and has no default", async () => {
  const shop = mounting(["./a:/a", "./b:/b"], { "a/file": "seeded", "b/file": "" })
  const type = (text: string): void => {
    const window = { size: () => ({ rows: 24, columns: 80 }), onResize: () => () => {} }
    shop.parts = {
      isTerminal: true,
      console: { ...window, isTerminal: true, open: () => Readable.from([text]), close() {} },
    }
  }
  type("seed\n\n")
  expect(await shop.deploys(1)).toContain("Nothing was built or changed")
  type("seed\nempty\n")
  await shop.deploys()
  expect(shop.shell("app", "cat /a/file; ls /b")).toBe("seeded")
})

it.each([
  ["022", "002"],
  ["002", "022"],
  ["022", "077"],
])("restarts nothing for a clone with another umask (%s, then %s), and keeps a key private", async (...umasks) => {
  const shop = mounting([], {
    "init/sub/a.sql": "",
    "init/tls.key": "",
    "app/run": "",
    "app/.dockerignore": "Dockerfile",
    "app/Dockerfile": "FROM alpine\nCOPY . /app\n",
  })
  shop.save({ app: { ...sleeper, image: undefined, build: "app", volumes: ["./init:/init:ro"] } })
  chmodSync(join(shop.folder, "app/run"), 0o755)
  shop.track(".")
  sh(shop, commit)
  for (const umask of umasks) {
    sh(shop, `umask ${umask}; git clone -q . ${umask}; chmod 600 ${umask}/init/tls.key`)
    shop.parts = { cwd: join(shop.folder, umask) }
    await shop.deploys()
  }
  expect([shop.started("app").length, shop.shell("app", "stat -c %a /init/tls.key")]).toEqual([1, "600"])

  sh(shop, `chmod 666 ${umasks[1]}/init/sub/a.sql`)
  await shop.deploys()
  expect(shop.shell("app", "stat -c %a /init/sub/a.sql")).toBe("666")
})

it("refuses a file that an engine would take for the mark of a deleted one", async () => {
  expect(await mounting(["./a:/a:ro"], { "a/b/.wh.note": "" }).deploys(1)).toContain("./a has b/.wh.note")
})
