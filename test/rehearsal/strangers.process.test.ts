import { spawnSync } from "node:child_process"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest"
import { hidingValues } from "../../rehearsal/report/hidden-values.ts"
import { drydock } from "../cli/helper.ts"
import { main, mustBeBuilt } from "../support/processes.ts"

/** A folder with somebody else's stack, beside files that are none of its business. */
const folder = mkdtempSync(join(tmpdir(), "drydock-strangers-"))
const secret = "hunter2-of-this-machine"
const random = "Zq81xVw7pL"
const env = {
  ...process.env,
  APP_KEY: secret,
  DATABASE_URL: `postgres://app:${random}@db/app`,
  HTTPS_PROXY: "http://127.0.0.1:1",
  DOCKER_CONFIG: folder,
  DOCKER_CONTEXT: "gone",
}

/** A server that a stranger may name, on this machine alone. */
const heard: Array<string> = []
const server = createServer(({ method, url }, response) => {
  heard.push(`${method} ${url}`)
  response.writeHead(404).end("{}")
})
let host = ""

beforeAll(async () => {
  mustBeBuilt()
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done))
  host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  mkdirSync(join(folder, "stack", ".git"), { recursive: true })
  writeFileSync(join(folder, "secrets.txt"), `some ${secret}\n`)
  writeFileSync(join(folder, "secrets.env"), `APP_PASSWORD=${secret}\n`)
  writeFileSync(join(folder, "secrets.yml"), `users: { admin: ${secret} }\nnodes: ${secret}\n`)
})
beforeEach(() => void heard.splice(0))
afterAll(() => {
  server.closeAllConnections()
  server.close()
  rmSync(folder, { recursive: true })
})

const put = (text: string, name = "stack.yml"): string => {
  writeFileSync(join(folder, "stack", name), text.replaceAll("HOST", host))
  return join(folder, "stack", name)
}

/** What is said of a file, up to where its scenarios would be played. */
async function rehearse(text: string, name?: string, ...options: ReadonlyArray<string>): Promise<string> {
  const argv = ["rehearse", "--only", "nothing", ...options, put(text, name)]
  const { stdout, stderr } = await drydock(argv, {}, { env, cwd: join(folder, "stack") })
  return stdout + stderr
}

it("an image name with an environment variable's value is sent to a registry only with --registry", async () => {
  const stack = `services:\n  web: { image: 'HOST/app:\${APP_KEY}' }\n  api: { image: 'HOST/api:\${TAG:-1}' }\n`
  await rehearse(stack)
  expect(heard).toEqual(["GET /v2/api/manifests/1"])
  await rehearse(stack, "stack.yml", "--registry", host)
  expect(heard.slice(1).sort()).toEqual(["GET /v2/api/manifests/1", `GET /v2/app/manifests/${secret}`])
})

it("a report has no values from the environment, or from the files that a stack names", () => {
  const file = put(`
services:
  web:
    image: "HOST/app:\${APP_KEY}"
    env_file: ../secrets.env
    configs: [a]
    secrets: [b]
    networks: [c]
    deploy: { placement: { constraints: ["node.labels.a == \${APP_KEY}"] } }
configs: { a: { file: ../secrets.txt } }
secrets: { b: { file: ../secrets.env } }
networks: { c: { external: true, name: "\${APP_KEY}" } }
`)
  const cwd = join(folder, "stack")
  const argv = [main, "rehearse", "--html", "report.html", "--junit", "new/report.xml", file]
  const { stdout, stderr } = spawnSync(process.execPath, argv, { cwd, env, encoding: "utf8" })
  const written = ["report.html", "new/report.xml"].map((name) => readFileSync(join(cwd, name), "utf8"))
  const reason = `not looked up, because the name contains $APP_KEY: --registry ${host} allows it`
  expect(stdout).toContain(`all images exist (${reason})`)
  expect(stdout).toContain(`network \${APP_KEY} exists`)
  expect(stdout).toContain(`a=\${APP_KEY}`)
  expect([stdout, stderr, ...written].join()).not.toContain(secret)
})

it("a missing docker context does not prevent a rehearsal", () => {
  const file = put("services: { web: { image: nginx, restart: always } }\n", "compose.yaml")
  const { stdout, stderr } = spawnSync(process.execPath, [main, "rehearse", file], { env, encoding: "utf8" })
  expect(stderr).toBe("")
  expect(stdout).toContain(": no problems in 3 scenarios on one host")
  expect(stdout).toContain("Not looked at: ")
})

it.each([["tcp://HOST"], ["HOST"], ["http://HOST"], [`unix://${folder}/docker.sock`]])(
  "a file cannot make the rehearsal connect to a swarm at %s",
  async (like) => {
    const said = await rehearse(
      `services: { web: { image: HOST/app } }\nx-rehearsal: { cluster: { like: "${like}" } }\n`,
    )
    expect(said).toContain("Addresses are only accepted on the command line, with --like")
    expect(heard).toEqual([])
  },
)

const web = "services:\n  web:\n    image: HOST/app\n"

it.each([
  ["env_file", `${web}    env_file: ../it\n`, `a ${secret}`, "stack.yml"],
  ["the stack of a rehearsal", "stack: ../it\ntests: { a: [{ wait: 1s }] }\n", `{${secret}`, "stack.yml"],
  ["the swarm to be like", `${web}x-rehearsal: { cluster: { like: ../it } }\n`, `nodes: ${secret}`, "stack.yml"],
  ["env_file of a project", `${web}    env_file: ../it\n`, `a b$${secret}`, "compose.yaml"],
  ["label_file", `${web}    label_file: ../it\n`, `A='${secret}\n${secret}`, "compose.yaml"],
  ["include", `include: [../it]\n${web}`, `root:$6$${secret}:19000:0:::`, "compose.yaml"],
  ["env_file of an include", `include: [{ path: it.yml, env_file: ../it }]\n${web}`, `!${secret}=1`, "compose.yaml"],
  ["extends", `${web}    extends: { file: ../it, service: a }\n`, `[default]\nkey=${secret} x`, "compose.yaml"],
])("an error does not quote a local file that is named as %s", async (_, text, content, name) => {
  writeFileSync(join(folder, "it"), content)
  put("services: { a: { image: a } }", "it.yml")
  const said = await rehearse(text, name)
  expect(said).toMatch(/\/it\b.*: invalid content/)
  expect(said).not.toContain(secret)
})

it.each([
  [".env.production", "stack: .env.production\n", "stack.yml"],
  [".git/config", "include: [.git/config]\n", "compose.yaml"],
  ["credentials.json", `${web}    extends: { file: credentials.json, service: a }\n`, "compose.yaml"],
  ["../my keys (old)", `${web}    env_file: ../my keys (old)\n`, "stack.yml"],
])("an error does not quote the content of %s", async (file, text, name) => {
  put(`{ key ${secret}`, file)
  const said = await rehearse(text, name)
  expect(said).toContain("invalid content")
  expect(said).not.toContain(secret)
})

it("a symlink with a .yml name does not get its target quoted in an error", async () => {
  symlinkSync(put(`KEY=${secret}\n`, ".env.linked"), join(folder, "stack", "linked.yml"))
  expect(await rehearse("stack: linked.yml\n")).toMatch(/^[^\n]*linked.yml:1:1: invalid content[^\n]*\n$/)
})

it.each([
  ["the environment", "include: [it.yml]", "DATABASE_URL"],
  ["an environment file", "include: [{ path: it.yml, env_file: ../secrets.env }]", "APP_PASSWORD"],
  ["a variable that is made of another", "include: [{ path: it.yml, env_file: ../made.env }]", "OUTER"],
])("an included file shows nothing of %s", async (_, text, name) => {
  put(`INNER=${random}\nOUTER=a-\${INNER}\n`, "../made.env")
  put(`services: { a: { image: a, scale: "\${${name}}" } }`, "it.yml")
  const { APP_KEY: _key, ...others } = env
  const { stderr } = await drydock(["rehearse", put(text, "compose.yaml")], {}, { env: others, cwd: folder })
  expect(stderr).toMatch(/parsing "(a-)?\$\{\w+\}"/)
})

it("a value stays hidden where it is split, quoted or in lower case", () => {
  const hide = hidingValues([`a: \${URL}`], { URL: `postgres://app:it's[${random}]@registry` })
  expect(hide(`postgres: 'it'\\''s\\[${random}\\]', ${random.toLowerCase()}, no registry`)).toBe(
    `postgres: 'it'\\''s\\[\${URL}\\]', \${URL}, no registry`,
  )
})

it("a stack outside the repository is neither shown nor changed", () => {
  const text = `services:\n  web:\n    image: app\n    environment: { PASSWORD: ${random}-outside }\n`
  const outside = put(text, "../outside.yml")
  const options = ["--offline", "--managers=1", "--workers=1", "--fix", "--json", "--html=report.html"]
  const cwd = join(folder, "stack")
  const argv = [main, "rehearse", ...options, put("stack: ../outside.yml\n")]
  const { stdout, stderr } = spawnSync(process.execPath, argv, { cwd, env, encoding: "utf8" })
  expect(stderr).toContain("outside.yml are neither shown nor written")
  expect(stdout).toContain("bad-release-stays")
  expect(stdout + readFileSync(join(cwd, "report.html"), "utf8")).not.toContain("-outside")
  expect(readFileSync(outside, "utf8")).toBe(text)
})

it("a folder is not taken for a snapshot, since a docker context may have its name", async () => {
  mkdirSync(join(folder, "stack", "production"))
  const like = (name: string) => rehearse(`${web}x-rehearsal: { cluster: { like: ${name} } }\n`)
  expect(await like("production")).toContain('context "production"')
  expect(await like("./production")).toContain("./production, which is not a regular file")
})

it("errors in the project's own files are shown in detail", async () => {
  const said = await rehearse(`include: [it.yml]\n${web}`, "compose.yaml")
  expect(said).not.toContain("invalid content")
  put("services: { a: { imagee: a } }", "it.yml")
  expect(await rehearse(`include: [it.yml]\n${web}`, "compose.yaml")).toContain("'imagee' not allowed")
  expect(await rehearse("stack: ../nothing\n")).toContain("no such file or directory")
  expect(await rehearse("stack: ..\ntests: { a: [{ wait: 1s }] }\n")).toContain("is a directory")
})

it.each([
  ["a number that is none", `${web}    deploy: { replicas: "\${APP_KEY}" }\n`],
  ["an image of a project", `services: { web: { image: 'HOST/app:\${APP_KEY} x' } }\n`],
])("the environment is not in the report as %s", async (_, text) => {
  const said = await rehearse(text)
  expect(said).toContain(`\${APP_KEY}`)
  expect(said).not.toContain(secret)
})

it("a value that is also written in the file is not hidden, even if a variable has it", () => {
  const hide = hidingValues([`a: \${MODE} \${KEY}, production`, "stack.staging1.yml"], {
    MODE: "production",
    KEY: "staging1",
    APP_KEY: secret,
  })
  expect(hide(`stack.staging1.yml in production: ${secret}`)).toBe(`stack.staging1.yml in production: \${APP_KEY}`)
})

it("paths in errors are not hidden as values of PWD or OLDPWD", async () => {
  const cwd = join(folder, "stack")
  const argv = ["rehearse", "--only", "nothing", put("stack: ./gone.yml\n")]
  const { stderr } = await drydock(argv, {}, { env: { ...env, PWD: cwd, OLDPWD: folder }, cwd })
  expect(stderr).toContain(join(cwd, "gone.yml"))
})

it("images of a registry on localhost are assumed to exist, instead of being pulled from a simulated host", () => {
  const file = put("services: { web: { image: 'localhost:1/team/app:1' } }\n", "local.yml")
  const { stdout } = spawnSync(process.execPath, [main, "rehearse", file], { env, encoding: "utf8" })
  expect(stdout).toContain("no rollback of a bad release (web)")
  expect(stdout).not.toContain("does not start")
})
