import { type ChildProcess, spawn } from "node:child_process"
import { mkdirSync, readFileSync } from "node:fs"
import { createInterface } from "node:readline"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { httpEngine } from "../../../client/connection/http.ts"
import { eventually } from "../../support/eventually.ts"
import { runProgram, succeeded } from "../../support/processes.ts"
import { released, root } from "../testbed.ts"
import { hasWine, Wine } from "./wine.ts"

const sleeper = { image: "alpine:3.20", command: "sleep 1d", stop_signal: "SIGKILL" }
const project = (app: object, more: object = {}): string => JSON.stringify({ services: { app }, ...more }, undefined, 2)
const main = "npm/node_modules/drydock/dist/cli/main.js"

describe.skipIf(!hasWine())("Node for Windows, with a simulated cluster on Linux", () => {
  let windows: Wine
  let cluster: ChildProcess | undefined
  const onLinux = async (folder: string, ...args: ReadonlyArray<string>): Promise<string> => {
    const options = { cwd: windows.path(folder), env: windows.env }
    return succeeded(await runProgram(process.execPath, [windows.path(main), ...args], options))
  }
  const inTask = (service: string, script: string): Promise<string> =>
    onLinux("", "exec", "-u", "1000", service, "sh", "-ec", script)

  beforeAll(async () => {
    windows = new Wine()
    await windows.boot()

    const out = windows.path("downloads")
    const release = ["tools/release/main.mjs", "windows", "--fast", "--package", released(".tgz"), "--out", out]
    succeeded(await runProgram(process.execPath, release, { cwd: root }))

    // npm takes minutes to unpack under wine, so it only writes the command's shim.
    const folder = windows.path("npm/node_modules/drydock")
    mkdirSync(folder, { recursive: true })
    succeeded(await runProgram("tar", ["-xf", released("_windows.tgz", out), "--strip-components=1", "-C", folder]))
    await windows.run("", "npm rebuild --global --offline --no-update-notifier --prefix C:\\npm")
    // Every shim of npm has this jump, which hides a question after ctrl-C. Wine's cmd.exe exits there.
    const shim = readFileSync(windows.path("npm/drydock.cmd"), "utf8")
    windows.write({ "npm/drydock.cmd": shim.replace("goto #_undefined_# 2>NUL || title %COMSPEC% & ", "") })

    const args = [windows.path(main), ..."sim --no-screen --port 0 --managers 1 --workers 0 --speed 10".split(" ")]
    const child = spawn(process.execPath, args, { env: windows.env, stdio: ["ignore", "pipe", "inherit"] })
    cluster = child
    for await (const line of createInterface(child.stdout)) {
      windows.env.DOCKER_HOST = /DOCKER_HOST=(\S+)/.exec(line)?.[1]
      if (windows.env.DOCKER_HOST) break
    }
    child.stdout.resume()
    expect(windows.env.DOCKER_HOST).toBeDefined()
  })
  afterAll(() => {
    cluster?.kill("SIGKILL")
    windows?.remove()
  })

  it("deploys a project under its folder's name, with its files and runnable scripts, and copies files", async () => {
    windows.write({
      "My Work/app.env": "STAGE=production\r\n",
      "My Work/Shop/app.env": "STAGE=local\r\n",
      "My Work/Shop/site/css/main.css": "styles\n",
      "My Work/Shop/app/bin/start.sh": "#!/bin/sh\necho started\n",
      "My Work/Shop/app/bin/private.key": "",
      "My Work/Shop/app/.dockerignore": "docker\r\nbin/*.key\r\n",
      "My Work/Shop/app/docker/Dockerfile": 'FROM alpine:3.20\nCOPY . /app\nCMD ["sleep", "1d"]\n',
      "My Work/Shop/compose.yaml": project({
        build: { context: "app", dockerfile: "docker/Dockerfile" },
        env_file: "../app.env",
        volumes: [".\\site:/site:ro"],
      }),
    })
    await windows.run("My Work", "drydock deploy -f Shop\\compose.yaml")
    const script = "echo $STAGE; /app/bin/start.sh; stat -c %a /app/bin/*; cat /site/css/main.css"
    expect(await inTask("shop_app", script)).toBe("production\nstarted\n755\nstyles\n")

    await windows.run("My Work/Shop", "drydock compose cp app:/site C:\\saved")
    expect(readFileSync(windows.path("saved/css/main.css"), "utf8")).toBe("styles\n")
    await inTask("shop_app", "mkdir /tmp/odd; touch '/tmp/odd/a\\b'")
    const refusal = await windows.run("My Work/Shop", "drydock compose cp app:/tmp/odd C:\\saved", 1)
    expect(refusal).toContain("cannot be a file name on Windows")
  })

  it("reads COMPOSE_FILE, --env-file and ~, and refuses to mount a Windows path on a node", async () => {
    windows.write({
      "paths/own.env": "COMPOSE_FILE=a.yml;C:/paths/b.yml\nNODE_OPTIONS=--require=tracer\n",
      "paths/a.yml": project({ ...sleeper, volumes: ["/var/log:/logs"] }),
      "paths/b.yml": project({ volumes: ["~/data:/data"] }),
    })
    const refusals = await windows.run("paths", "drydock deploy --env-file own.env", 1)
    expect(refusals.match(/\S+(?= is a Windows path)/g)).toEqual([expect.stringMatching(/^C:\\users\\.+\\data$/)])
  })

  it("starts no second copy of a project that was named after its path, also if only its data is left", async () => {
    windows.write({ "old/blog/compose.yaml": project({ ...sleeper, volumes: ["db:/db"] }, { volumes: { db: {} } }) })
    await onLinux("old/blog", "deploy", "-p", "coldblog")
    for (const command of ["deploy", "compose up -d"])
      expect(await windows.run("old/blog", `drydock ${command}`, 1)).toContain("add 'name: coldblog'")
    expect(await windows.run("old/blog", "drydock deploy -p coldblog")).toContain("is at release 1")

    await onLinux("", "stack", "rm", "coldblog")
    expect(await windows.run("old/blog", "drydock deploy", 1)).toContain("add 'name: coldblog'")
  })

  it.each(["stack.yml", "compose.yaml"])("rehearses a %s that mounts a folder as Linux does", async (file) => {
    windows.write({ "web/site/a": "", [`web/${file}`]: project({ image: "nginx:1.27", volumes: ["./site:/site:ro"] }) })
    const command = `rehearse --offline --fail-on cannot-work ${file}`
    const findings = (report: string): string => report.slice(report.indexOf("\n"))
    const expected = await onLinux("web", ...command.split(" "))
    expect(findings(await windows.run("web", `drydock ${command}`))).toBe(findings(expected))
  })

  it("talks to an engine on a named pipe, and still reads output after the end of input", async () => {
    const engine = String.raw`
      const args = ["C:/${main}", "-H", "npipe:////./pipe/test_engine", "exec", "-i", "db", "psql"]
      require("http")
        .createServer((_, response) => response.end('{"Id":"db","Name":"/db","Config":{},"State":{"Running":true}}'))
        .on("upgrade", (_, pipe) => {
          pipe.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
          setTimeout(() => pipe.end("\x01\0\0\0\0\0\0\x06" + "3 rows"), 1000)
        })
        .listen("\\\\.\\pipe\\test_engine", () =>
          require("child_process").spawn(process.execPath, args, { stdio: "inherit" }).on("exit", process.exit))`
    windows.write({ "engine.cjs": engine })
    expect(await windows.run("", "node engine.cjs")).toContain("3 rows")
  })

  it("compose watch copies changed files, and neither ignored ones nor their neighbours", async () => {
    const watch = [{ action: "sync", path: "src", target: "/app", ignore: ["lib/*.log"] }]
    windows.write({
      "dev/compose.yaml": project({ ...sleeper, image: undefined, build: ".", develop: { watch } }),
      "dev/Dockerfile": "FROM alpine:3.20\n",
      "dev/src/lib/unchanged.js": "",
      "dev/edit.cjs": `
        const { existsSync, utimesSync, writeFileSync } = require("fs")
        const watch = require("child_process").spawn(process.execPath, ["C:/${main}", "compose", "watch"])
        const edit = () => {
          writeFileSync("src/lib/ignored.log", "")
          // Windows does this by itself.
          utimesSync("src/lib", new Date(), new Date())
          writeFileSync("src/lib/new.js", "")
        }
        for (const output of [watch.stdout, watch.stderr]) output.on("data", (text) => /Watch enabled/.test(text) && edit())
        setInterval(() => existsSync("C:/done") && watch.kill(), 100).unref()`,
    })
    const watching = windows.run("dev", "node edit.cjs")
    const engine = httpEngine(windows.env.DOCKER_HOST ?? "", "test")
    const query = { path: "/app/lib/new.js" }
    await eventually("the copy", () => engine.head("/containers/dev-app-1/archive", { query }), { every_ms: 200 })
    windows.write({ done: "" })
    await watching
    expect(await inTask("dev-app-1", "ls /app/lib")).toBe("new.js\n")
  })

  it("prints a bake file without an engine", async () => {
    windows.write({ "bake/compose.yaml": project({ build: "." }) })
    expect(await windows.run("bake", "drydock -H npipe:////./pipe/none compose build --print")).toContain("bake-app")
  })
})
