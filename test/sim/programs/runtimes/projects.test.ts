import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { http } from "../../../nodes/api/http.ts"
import { type ServedSimulation, serveSimulation } from "../../../support/served-simulation.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-project-"))
const manifest = JSON.stringify({ dependencies: { greet: "1", jest: "29" }, scripts: { start: "greet" } })
let simulation: ServedSimulation
let url = ""

const post = (path: string, body?: object) => http(url, "POST", path, body && { body })

beforeAll(async () => {
  const files = {
    "package.json": manifest,
    "node_modules/greet/package.json":
      '{"name":"greet","version":"1.0.0","bin":"cli.js","peerDependencies":{"absent":"1"}}',
    "node_modules/greet/cli.js": '#!/usr/bin/env node\nconsole.log("hello", require("/app/src/name.json"))',
    "node_modules/jest/package.json": '{"name":"jest","version":"29.0.0"}',
    // More than a mount takes.
    "node_modules/jest/large.js": " ".repeat(8 * 2 ** 20 - 200),
    "src/name.json": JSON.stringify("ann").padEnd(1_000),
  }
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  simulation = await serveSimulation("projects")
  url = simulation.hosts.get("worker1")?.replace("tcp:", "http:") ?? ""
  for (const image of ["node", "golang"]) await post(`/images/create?fromImage=${image}`)
})

afterAll(async () => {
  await simulation.close()
  rmSync(folder, { recursive: true })
})

async function run(name: string, script: string, body: object): Promise<string> {
  await post(`/containers/create?name=${name}`, { Image: "node", Tty: true, Cmd: ["sh", "-c", script], ...body })
  await post(`/containers/${name}/start`)
  await post(`/containers/${name}/wait`)
  return (await http(url, "GET", `/containers/${name}/logs?stdout=1`)).text.replaceAll("\r", "")
}

test.for(["ro", "rw"])(
  "a project that is mounted %s has its sources, and the packages that it can use",
  async (mode) => {
    const body = { WorkingDir: "/app", HostConfig: { Binds: [`${folder}:/app:${mode}`] } }
    expect(await run(mode, "npm start -s; ls /node_modules/*/*.js node_modules/*/*.js 2> /dev/null", body)).toMatch(
      /^hello ann\n\S*greet.cli.js\n$/,
    )
  },
)

test("a container whose command installs packages gets those of this computer", async () => {
  const cwd = vi.spyOn(process, "cwd").mockReturnValue(folder)
  vi.stubEnv("npm_config_cache", folder)
  onTestFinished(() => {
    cwd.mockRestore()
    vi.unstubAllEnvs()
  })
  const body = { WorkingDir: "/app", Volumes: { "/app/node_modules": {} }, HostConfig: { Binds: [`${folder}:/app`] } }
  expect(await run("installs", "yarn install && yarn -s start", body)).toMatch(/added 1 package\nhello ann\n$/)
})

test("a program in another language answers with the status 501, and says that it is not simulated", async () => {
  const context = pack([["Dockerfile", file('FROM golang\nEXPOSE 8080:80\nCMD ["go", "run", "."]')]])
  await (await fetch(`${url}/build?t=shop`, { method: "POST", body: context })).text()
  await post("/containers/create?name=shop", { Image: "shop" })
  await post("/containers/shop/start")
  const script = 'until curl -sw " %{http_code}" shop > /page; do sleep 1; done; cat /page'
  expect(await run("client", script, { HostConfig: { Links: ["shop"] } })).toMatch(/^go is not simulated.* 501$/s)
})
