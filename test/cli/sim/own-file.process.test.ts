import { execFileSync, spawn } from "node:child_process"
import { createHash } from "node:crypto"
import { once } from "node:events"
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { gzipSync } from "node:zlib"
import { beforeAll, expect, it, onTestFinished } from "vitest"
import { file } from "../../../core/files/entry.ts"
import { pack } from "../../../core/tar/tar.ts"
import { hang_ms, until } from "../../support/eventually.ts"
import { main, mustBeBuilt, runDrydock } from "../../support/processes.ts"

beforeAll(mustBeBuilt)

/** Writes files into a new folder, and returns its subfolder "shop". */
function checkout(files: Readonly<Record<string, string | object>>): string {
  const root = mkdtempSync(join(tmpdir(), "own-file-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [name, content] of Object.entries(files)) {
    const path = join(root, "shop", name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content, undefined, 2))
  }
  return join(root, "shop")
}

async function simulate(cwd: string, args: ReadonlyArray<string>, variables = {}, ready = "It behaves like") {
  const own = { PATH: process.env.PATH, ...variables }
  const child = spawn(process.execPath, [main, "sim", "--port", "0", "--speed", "20", ...args], { cwd, env: own })
  onTestFinished(() => void child.kill())
  let output = ""
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data))
  let exitCode: number | null | undefined
  child.on("close", (code) => (exitCode = code))
  await until(() => output.includes(ready) || exitCode !== undefined)

  const env = { ...process.env, DOCKER_HOST: /DOCKER_HOST=(\S+)/.exec(output)?.[1] ?? "tcp://127.0.0.1:1" }
  async function drydock(...words: ReadonlyArray<string>): Promise<string> {
    const { stdout, stderr } = await runDrydock(words, { env })
    return (stdout + stderr).trim()
  }
  const eventually = (...words: ReadonlyArray<string>) => expect.poll(() => drydock(...words), { timeout: hang_ms })
  const runs = (replicas: string) => eventually("service", "ls", "--format", "{{.Name}} {{.Replicas}}").toBe(replicas)
  return { output: () => output, child, exitCode, drydock, eventually, runs }
}

const constrained = (...constraints: ReadonlyArray<string>) => ({ placement: { constraints } })

it("a stack gets the nodes, plugins, registry and objects that it expects, and each is named", async () => {
  const services = {
    app: { image: "127.0.0.1:5000/app", logging: { driver: "loki" }, secrets: ["key"] },
    big: { image: "nginx", deploy: { resources: { reservations: { memory: "12G" } } } },
    db: { image: "postgres:17", environment: ["POSTGRES_PASSWORD"], deploy: constrained("node.hostname == db1") },
  }
  const folder = checkout({ "docker-stack.yml": { services, secrets: { key: { external: true } } } })
  const sim = await simulate(folder, ["docker-stack.yml"])
  await sim.runs("shop_app 1/1\nshop_big 1/1\nshop_db 1/1")
  for (const text of [
    "runs as the stack shop, because",
    "16 GiB",
    "plugin loki",
    "called db1",
    "secret key",
    "$POSTGRES_PASSWORD",
  ])
    expect(sim.output()).toContain(text)
  await until(() => sim.output().includes("not simulated: shop_app (127.0.0.1:5000/app:latest)"))
})

it("the user's variables, nodes and name take precedence, and a service that cannot run shows its cause", async () => {
  const services = {
    db: { image: "postgres:17" },
    web: { image: "nginx:$TAG", deploy: constrained("node.labels.tier == front") },
  }
  const args = "stack.yml --name mine --managers 1 --workers 2 --node worker1,label=tier=front".split(" ")
  const sim = await simulate(checkout({ "stack.yml": { services } }), args, { TAG: "1.27" })
  await sim.eventually("service", "ps", "mine_web", "--format", "{{.Image}} {{.Node}}").toBe("nginx:1.27 worker1")
  await sim.eventually("why").toMatch(/mine_db keeps failing.*password is not specified/s)
  expect(sim.output()).not.toContain("Assumed")
})

it("a file that cannot load gets its message and the exit code 1", async () => {
  const sim = await simulate(checkout({ "stack.yml": { services: { web: { image: "nginx", port: 80 } } } }), [
    "stack.yml",
  ])
  expect([sim.exitCode, sim.output()]).toEqual([1, expect.stringMatching(/^stack.yml:5:\d+: .*port/)])
})

it("a stack that the manager refuses gets its message and the exit code 1", async () => {
  const web = { image: "nginx", ports: ["26080:80"] }
  const sim = await simulate(checkout({ "stack.yml": { services: { web, admin: web } } }), ["stack.yml"])
  expect([sim.exitCode, sim.output()]).toEqual([1, expect.stringMatching(/^cannot deploy shop: .*already in use.*\n$/)])
})

it("a mistake in extends is named, whatever the file is called", async () => {
  const files = { "prod.yml": { services: { base: { image: "nginx" }, web: { extends: "bsae" } } } }
  expect((await simulate(checkout(files), ["prod.yml"])).output()).toMatch(/^prod.yml:.*bsae/)
})

it("why has the assumptions and the deploy's warnings, and the rehearsal that is named agrees about .env", async () => {
  const site = { image: "nginx:$TAG", restart: "always", environment: ["URL=$SITE_URL"], volumes: ["./a.conf:/a.conf"] }
  const folder = checkout({
    "stack.yml": { services: { site, other: { image: "nginx" }, last: { image: "nginx", depends_on: ["site"] } } },
    ".env": "TAG=1.27",
    "a.conf": "a",
  })
  const sim = await simulate(folder, ["stack.yml"])
  const all = await sim.drydock("why")
  for (const text of [
    "$TAG is exported from .env, which stack deploy does not read",
    "a.conf exists on the nodes of site",
    "does not copy",
    "Ignoring depends_on of last",
  ])
    expect(all).toContain(text)
  expect(await sim.drydock("why", "shop_site")).toContain("$SITE_URL may be empty in site")
  expect(await sim.drydock("why", "shop_other")).not.toContain("Assumed")

  const command = /do to it: drydock (.*)/.exec(sim.output())?.[1]?.split(" ") ?? []
  const { stdout } = await runDrydock([...command, "--offline"], { cwd: folder })
  expect(stdout.replace(/\s+/g, " ")).toContain(
    ".env has $TAG, which drydock sim reads, but docker stack deploy does not",
  )
})

const endless = {
  "compose.yaml": { services: { reports: { build: "." } } },
  Dockerfile: "FROM alpine\nRUN until false; do sleep 60; done",
}

it("a build step that never ends is named, and its service gets a placeholder", async () => {
  const sim = await simulate(checkout(endless), [".", "--managers", "1", "--workers", "0"])
  await sim.runs("shop_reports 1/1")
  expect(sim.output().match(/Building reports: waiting for RUN until false.*/g)).toHaveLength(1)
  expect(sim.output()).toContain("reports can be built (here: RUN until false; do sleep 60; done does not end)")
})

it("Ctrl-C ends the command during a build", async () => {
  const { child, output } = await simulate(checkout(endless), [".", "--workers", "50"], {}, "Building reports")
  child.kill("SIGINT")
  await once(child, "close")
  expect(output()).toMatch(/^Building reports.*\n$/)
})

it("a program that needs a package which the simulation lacks gets a placeholder, and a broken one does not", async () => {
  const dockerfile = (code: string) => `FROM python:3.12-slim\nRUN pip install django\nCMD ["python", "-c", "${code}"]`
  const folder = checkout({
    "compose.yaml": { services: { web: { build: "web" }, broken: { build: "broken", restart: "always" } } },
    "web/Dockerfile": dockerfile("import django"),
    "broken/Dockerfile": dockerfile("1 / 0"),
  })
  const sim = await simulate(folder, ["."])
  await sim.runs("shop_broken 0/1\nshop_web 1/1")
  await sim.eventually("why").toMatch(/shop_broken keeps failing.*Assumed: shop_web works.*could not install django/s)
  expect(await sim.drydock("why")).not.toContain("shop_web keeps failing")
})

it("with --demo, as in npm start, the file replaces the demo, and its path starts where the user stands", async () => {
  const folder = checkout({ "blog.yml": { services: { web: { image: "nginx" } } } })
  await (await simulate(tmpdir(), ["--demo", "blog.yml"], { INIT_CWD: folder })).runs("blog_web 1/1")
})

it("a project is built where that is possible, and its placeholder jobs complete", async () => {
  const services = {
    broken: { build: "./broken", restart: "always" },
    migrate: { image: "acme/migrate" },
    vpn: { image: "acme/vpn", privileged: true, devices: ["/dev/ttyUSB0"] },
    web: { build: "./web", depends_on: { migrate: { condition: "service_completed_successfully" } } },
  }
  const files = { "broken/Dockerfile": "FROM alpine\nRUN false", "web/Dockerfile": "FROM nginx\nRUN echo built >/mark" }
  const sim = await simulate(checkout({ "compose.yaml": { services }, ...files }), ["."])
  await sim.eventually("stack", "wait", "--timeout", "1s", "shop").toContain("stack shop: converged")
  expect(await sim.drydock("exec", "shop_web", "cat", "/mark")).toBe("built")
  for (const text of [
    "runs as the compose project shop",
    "broken can be built (here: ",
    "the job shop_migrate completes",
  ])
    expect(sim.output()).toContain(text)
})

it.each(["stack", "project"])("a %s gets no file from outside its folder, and those are named", async (kind) => {
  const web = {
    image: "nginx",
    env_file: ["../private/vars"],
    environment: ["FROM_DOT_ENV=$A"],
    secrets: ["key"],
    ...(kind === "project" && { volumes: ["./link:/mnt/link", "../private:/mnt/up:ro", "folder:/mnt/device"] }),
  }
  const builds = kind === "project" && { app: { build: "../private" } }
  const folder = checkout({
    "compose.yaml": {
      services: { web, ...builds },
      secrets: { key: { file: "./link/vars" } },
      volumes: { folder: { driver_opts: { type: "none", o: "bind", device: "../private" } } },
    },
    "../private/vars": "A=hunter2",
    "../private/Dockerfile": "FROM nginx\nCOPY vars /mnt/",
  })
  symlinkSync("../private", join(folder, "link"))
  symlinkSync("../private/vars", join(folder, ".env"))
  const recording = join(folder, "../session.jsonl")
  const sim = await simulate(folder, [
    "compose.yaml",
    "--record",
    recording,
    ...(kind === "stack" ? ["--as", "swarm"] : []),
  ])
  await sim.runs(kind === "stack" ? "shop_web 1/1" : "shop_app 1/1\nshop_web 1/1")

  const search = "env; cat /run/secrets/key /mnt/*/vars /mnt/vars; echo searched"
  const found = await sim.drydock("exec", "shop_web", "sh", "-c", search)
  expect(found).toContain("searched")
  expect(found).not.toContain("hunter2")
  expect(sim.output()).toMatch(/\.\/link\/vars.* were not read, because they are not part of .*shop\n/)
  if (kind === "project") expect(sim.output()).toContain("app can be built (here: it needs files that were not read)")
})

it("a repository's files above the file's folder are read without the ignored ones, and git is not started", async () => {
  const volumes = ["../site:/usr/share/nginx/html", "$PWD/conf:/conf:ro"]
  const folder = checkout({
    "deploy/compose.yaml": { services: { web: { image: "nginx", restart: "always", volumes } } },
    "site/index.html": "own page",
    "site/local.key": "ignored",
    "site/notes.txt": "ignored by the user",
    "conf/app.ini": "",
    ".gitignore": "*.key",
    "../.gitconfig": "[core]\n\texcludesFile = ~/ignored\n",
    "../ignored": "notes.txt",
    "../bin/git": '#!/bin/sh\ntouch "$0.ran"',
  })
  execFileSync("git", ["init", "-q"], { cwd: folder })
  const home = dirname(folder)
  chmodSync(join(home, "bin/git"), 0o755)

  const sim = await simulate(folder, ["deploy/compose.yaml"], { HOME: home, PATH: `${home}/bin:${process.env.PATH}` })
  await sim.eventually("exec", "deploy_web", "ls", "/usr/share/nginx/html").toBe("index.html")
  expect(await sim.drydock("exec", "deploy_web", "ls", "/conf")).toBe("app.ini")
  expect(existsSync(join(home, "bin/git.ran"))).toBe(false)
})

it.each(["stack", "project"])(
  "a %s in the home folder gets only .env, and none of the shell's secrets",
  async (kind) => {
    const environment = ["TAG", "CLOUD_TOKEN", "URL=$DATABASE_URL", "APP_PASSWORD"]
    const folder = checkout({
      "compose.yaml": {
        services: { web: { image: "nginx", environment, secrets: ["key"] } },
        secrets: { key: { file: ".ssh/id" } },
      },
      ".ssh/id": "hunter2",
      ".env": "APP_PASSWORD=from-the-file",
    })
    const secrets = { CLOUD_TOKEN: "hunter2", DATABASE_URL: "postgres://app:hunter2@db/app", APP_PASSWORD: "hunter2" }
    const args = ["compose.yaml", "--name", "shop", ...(kind === "stack" ? ["--as", "swarm"] : [])]
    const sim = await simulate(folder, args, { HOME: folder, TAG: "seven", UNUSED: "1", ...secrets })
    await sim.runs("shop_web 1/1")

    const found = await sim.drydock("exec", "shop_web", "sh", "-c", "env; cat /run/secrets/key")
    for (const text of ["TAG=seven", "TOKEN=unset-cloud-token", "URL=unset-database-url", "PASSWORD=from-the-file"])
      expect(found).toContain(text)
    expect(found).not.toContain("hunter2")
    expect(sim.output()).toContain("\n$TAG was taken from your environment")
    expect(sim.output()).toContain("$DATABASE_URL, $CLOUD_TOKEN and $APP_PASSWORD were not taken")
    expect(sim.output()).toContain("./.ssh/id was not read")
  },
)

it("a build does not get the folder .git", async () => {
  const folder = checkout({
    "compose.yaml": { services: { web: { build: "." } } },
    Dockerfile: "FROM nginx\nCOPY . /site",
    ".git/config": "token",
  })
  const sim = await simulate(folder, ["compose.yaml"])
  await sim.eventually("exec", "shop_web", "ls", "-A", "/site").toContain("Dockerfile")
  expect(await sim.drydock("exec", "shop_web", "ls", "-A", "/site")).not.toContain(".git")
  expect(sim.output()).toContain("./.git was not read, because git's settings can hold a token")
})

it("a build gets the packages that are installed in its checkout, and none from npm's cache", async () => {
  const manifestOf = (name: string) => ({ name, version: "1.0.0" })
  const tarball = gzipSync(pack([["package/package.json", file(JSON.stringify(manifestOf("cached")))]]))
  const digest = createHash("sha512").update(tarball).digest()
  const place = digest.toString("hex").replace(/(..)(..)/, "$1/$2/")
  const entry = {
    key: "https://registry.test/cached/-/cached-1.0.0.tgz",
    integrity: `sha512-${digest.toString("base64")}`,
  }
  const folder = checkout({
    "compose.yaml": { services: { app: { build: ".", restart: "always" } } },
    Dockerfile: 'FROM node\nWORKDIR /app\nCOPY package.json .\nRUN npm install\nCMD ["sleep", "inf"]',
    "package.json": { dependencies: { cached: "1", installed: "1" } },
    "node_modules/installed/package.json": manifestOf("installed"),
    [`../cache/_cacache/index-v5/${place}`]: `\nsum\t${JSON.stringify(entry)}`,
    [`../cache/_cacache/content-v2/sha512/${place}`]: "",
  })
  const cache = join(folder, "../cache")
  writeFileSync(join(cache, "_cacache/content-v2/sha512", place), tarball)
  const sim = await simulate(cache, ["../shop"], { npm_config_cache: cache })
  await sim.runs("shop_app 1/1")
  expect(await sim.drydock("exec", "shop_app", "ls", "/app/node_modules")).toBe("installed")
})

it("a system that does not tell who connects is named once, and its clients are served", async () => {
  // As on Windows, there is neither a table of sockets nor lsof.
  const folder = checkout({
    "stack.yml": { services: { web: { image: "nginx" } } },
    "../no-tables.cjs": `const fs = require("node:fs"), { existsSync } = fs
      fs.existsSync = (path) => !String(path).startsWith("/proc/net/") && existsSync(path)
      require("node:module").syncBuiltinESMExports()`,
  })
  const warningsWith = async (variables: object): Promise<number> => {
    const sim = await simulate(folder, ["stack.yml"], variables)
    await sim.runs("shop_web 1/1")
    expect(await sim.drydock("stack", "ls")).toContain("shop")
    return sim.output().split("does not tell who connects").length - 1
  }
  expect(await warningsWith({ PATH: folder, NODE_OPTIONS: "--require ../no-tables.cjs" })).toBe(1)
  expect(await warningsWith({})).toBe(0)
})
