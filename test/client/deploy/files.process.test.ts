import { execFileSync } from "node:child_process"
import { chmodSync, symlinkSync, truncateSync, utimesSync } from "node:fs"
import { join } from "node:path"
import fc from "fast-check"
import { expect, it } from "vitest"
import { pathKey } from "../../../core/model/data/project-files.ts"
import { Checkout, sleeper } from "./project.ts"

function mounting(volumes: string[], files: Record<string, string> = {}) {
  const shop = new Checkout()
  shop.save({ app: { ...sleeper, volumes }, other: sleeper })
  for (const [name, text] of Object.entries(files)) shop.write(name, text)
  return shop
}

it("ships files with their modes, links and times, read-only", async () => {
  const shop = mounting(["./site:/site:ro", "./a.conf:/etc/a.conf:ro"], {
    "site/é x": "page",
    "site/run": "",
    "a.conf": "conf",
  })
  chmodSync(join(shop.folder, "site/run"), 0o755)
  utimesSync(join(shop.folder, "site/run"), 1e9, 1e9)
  symlinkSync("é x", join(shop.folder, "site/link"))
  shop.track("site")
  expect(await shop.deploys()).toContain("./site: a read-only copy (2 files, 4B)")
  expect(shop.shell("app", "cat /site/link /etc/a.conf; stat -c ' %a %Y' /site/run")).toBe("pageconf 755 1000000000")
  expect(shop.shell("app", "touch /site/new 2>&1")).toContain("Read-only")
})

it("restarts only the services of a changed file, none for a new time, and rolls the file back", async () => {
  const shop = mounting(["./conf:/conf:ro"], { conf: "one" })
  await shop.deploys()
  utimesSync(join(shop.folder, "conf"), 1e9, 1e9)
  await shop.deploys()
  shop.write("conf", "two")
  await shop.deploys()
  expect([shop.started("app").length, shop.started("other").length, shop.shell("app", "cat /conf")]).toEqual([
    2,
    1,
    "two",
  ])
  await shop.run("stack", "rollback", "shop")
  expect(shop.shell("app", "cat /conf")).toBe("one")
})

it("leaves out .git, ignored files and data folders, and lists them", async () => {
  const shop = mounting([".:/app", "./data:/data", "/app/node_modules"], {
    ".gitignore": ".env",
    ".env": "A=1",
    "data/row": "",
  })
  shop.track("compose.yaml")
  const text = await shop.deploys(0, "--path", "data=empty")
  expect(text).toContain("without .env, .git, data")
  expect(text).toContain("/app/node_modules of app: renewed from the image")
  expect(shop.shell("app", "ls -A /app").split(/\s+/)).toEqual([".gitignore", "compose.yaml", "data", "node_modules"])
})

it("keeps a data folder as a volume through a drain and a removal, also once it is filled locally", async () => {
  const shop = mounting(["./data:/data"])
  await shop.deploys()
  shop.shell("app", "echo row > /data/rows")
  shop.write("data/local", "")
  shop.write(".gitignore", "data/*")
  await shop.deploys()
  const before = shop.cluster.running("shop_app")[0]?.NodeID ?? ""
  await shop.run("node", "drain", before)
  expect(shop.cluster.running("shop_app")[0]?.NodeID ?? "").not.toBe(before)
  await shop.run("stack", "rm", "shop")
  expect(await shop.deploys(1, "--path", "./data=seed")).toContain("cannot seed the volume")
  await shop.deploys(0, "--path", "./data=empty")
  expect(shop.shell("app", "ls /data")).toBe("rows")
})

it("asks once about a folder that may be data, and seeds it once", async () => {
  const shop = mounting(["./uploads:/uploads"], { "uploads/a": "one" })
  expect(await shop.deploys(1)).toContain("--path ./uploads=seed")
  await shop.deploys(0, "--path", "uploads/=seed")
  expect(shop.shell("app", "cat /uploads/a; rm /uploads/a")).toBe("one")
  shop.write("uploads/a", "two")
  await shop.deploys()
  await shop.deploys(0, "--path", "uploads=seed")
  expect(shop.started("app")).toHaveLength(1)
  await shop.run("service", "update", "--force", "shop_app")
  expect(shop.shell("app", "ls /uploads")).toBe("")
})

it("refuses all paths that cannot be shipped in one message", async () => {
  const names = ["./pg", "./lite", "./big", "./links", "./typo", ".."]
  const files = { "pg/PG_VERSION": "17", "lite/app": "SQLite format 3\0", big: "", "links/a": "" }
  const shop = mounting([...names.map((name, i) => `${name}:/m${i}:ro`), "./data:/a", "./data/inner:/b"], files)
  truncateSync(join(shop.folder, "big"), 5e9)
  symlinkSync("/etc/hostname", join(shop.folder, "links/out"))
  const text = await shop.deploys(1)
  for (const reason of [
    "./pg has the database file PG_VERSION",
    "./lite has the database file app",
    "./big has more than 50MB",
    "./links has the link out, which leaves the project",
    "./typo does not exist",
    ".. is outside the project's folder",
    "./data/inner is within ./data",
  ])
    expect(text).toContain(reason)
  expect(shop.objects().services).toEqual([])
})

it("does not upload a database that appears in a folder which the user has chosen to ship", async () => {
  const shop = mounting(["./src:/src"], { "src/a": "" })
  await shop.deploys(0, "--path", "src=ship")
  shop.write("src/dev.db", "SQLite format 3\0")
  expect(await shop.deploys(1)).toContain("has the database file dev.db")
})

it("ships paths with $PWD and those of included files, and leaves absolute paths to the node", async () => {
  const shop = new Checkout()
  shop.save(
    { app: { ...sleeper, volumes: ["$PWD/a:/a:ro", `${shop.folder}/b:/b:ro`] } },
    { include: ["sub/more.yaml"] },
  )
  shop.write("sub/more.yaml", "services:\n  more:\n    image: nginx\n    volumes:\n      - $FILE:/c:ro\n")
  shop.write("sub/.env", "FILE=./c")
  for (const name of ["a", "b", "sub/c"]) shop.write(name, "text")
  const text = await shop.deploys(0, "--dry-run")
  expect(text.match(/(?<=^ {2}files +)[^ :]+/gm)).toEqual(["./a", "./sub/c"])
  expect(text).toContain(`${shop.folder}/b: the node's own`)
})

it("reports at once that the node lacks a path which may not be created", async () => {
  const shop = new Checkout()
  shop.save({ app: { ...sleeper, volumes: [{ type: "bind", source: "/no/such", target: "/x" }] } })
  const start = shop.cluster.now
  expect(await shop.deploys(2)).toContain("bind source path does not exist: /no/such")
  expect(shop.cluster.now - start).toBeLessThan(60_000)
})

it.each(["data", "data=keep", "nosuch=ship"])("refuses --path %s", async (value) => {
  expect(await mounting(["./data:/data"]).deploys(1, "--path", value)).toMatch(/--path takes|It mounts \.\/data/)
})

it("gives every path a valid volume name of its own, which never changes", () => {
  expect(pathKey("./data")).toMatchInlineSnapshot(`"data-c2bbd0"`)
  fc.assert(
    fc.property(fc.uniqueArray(fc.string({ unit: "grapheme" })), (names) => {
      const keys = names.map(pathKey)
      expect(new Set(keys).size).toBe(names.length)
      for (const key of keys) expect(key).toMatch(/^[a-z\d]+(-[a-z\d]+)+$/)
    }),
  )
})

it("leaves out what an inner repository ignores, also before anything is tracked", async () => {
  const shop = mounting([".:/app:ro"], { ".gitignore": "key", key: "", "sub/.gitignore": "token", "sub/token": "" })
  for (const name of [".", "sub"]) execFileSync("git", ["init", "-q", name], { cwd: shop.folder })
  await shop.deploys()
  expect(shop.shell("app", "ls /app; ls /app/sub").split(/\s+/)).toEqual(["compose.yaml", "sub"])
})

it("gives a file that starts empty the mode of the local one", async () => {
  const shop = mounting(["./rows:/rows"], { rows: "local" })
  chmodSync(join(shop.folder, "rows"), 0o666)
  await shop.deploys(0, "--path", "rows=empty")
  expect(shop.shell("app", "stat -c '%a %s' /rows")).toBe("666 0")
})

it("gives a new data folder to a service's user, by number or by name", async () => {
  const shop = new Checkout()
  shop.save({
    app: { ...sleeper, user: "1000:100", volumes: ["./data:/data"] },
    other: { ...sleeper, user: "nobody", volumes: ["./more:/more"] },
  })
  await shop.deploys()
  expect(shop.shell("other", "touch /more/row && stat -c %U /more")).toBe("nobody")
  expect(shop.shell("app", "touch /data/row && stat -c %u:%g /data")).toBe("1000:100")
  shop.write("data/local", "")
  shop.write(".gitignore", "data/*")
  await shop.deploys()
  expect([shop.started("app").length, shop.shell("app", "ls /data")]).toEqual([1, "row"])
})

it("says that a service waits for its node once it has written to a path, and how to opt out", async () => {
  const shop = mounting(["./init:/init"], { "init/a.sql": "" })
  shop.track("init")
  expect(await shop.deploys(0, "--dry-run")).toMatch(
    /init: once a service has written here, it is tied to its node.*\n.*\n.*PATH=per-node/,
  )
})

it.each([
  [".env", ".env"],
  ["certs", "certs/key"],
])("says before and after the answer that the ignored path %s is shipped", async (path, file) => {
  const shop = new Checkout()
  shop.write(".gitignore", path)
  shop.write(file, "A=1")
  shop.save({ app: { ...sleeper, volumes: [`./${path}:/${path}`] } })
  shop.track(".")
  expect(await shop.deploys(1)).toMatch(/=ship +a copy that each deploy renews, even if git ignores it/)
  expect(await shop.deploys(0, "--path", `${path}=ship`)).toContain("although git ignores it")
  expect(shop.shell("app", `cat /${file}`)).toBe("A=1")
})
