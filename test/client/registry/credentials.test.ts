import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, test } from "vitest"
import { allCredentials, credentialsOf } from "../../../client/registry/credentials.ts"
import { credentialsFor } from "../../../client/registry/registry-auth.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-credentials-"))
afterAll(() => rmSync(folder, { recursive: true }))

let users = 0

/** Somebody with this config.json, and with helpers that answer so: by "ACTION REGISTRY", on standard output. */
function user(config: unknown, helpers: Readonly<Record<string, Readonly<Record<string, string>>>> = {}) {
  const home = join(folder, String(++users))
  mkdirSync(home)
  writeFileSync(join(home, "config.json"), typeof config === "string" ? config : JSON.stringify(config))
  for (const [name, answers] of Object.entries(helpers)) {
    const cases = Object.entries(answers).map(([asked, answer]) => `"${asked}") echo '${answer}'; exit 0;;`)
    const program = join(home, `docker-credential-${name}`)
    const none = 'echo "credentials not found in native keychain"; exit 1'
    writeFileSync(program, `#!/bin/sh\nread -r registry\ncase "$1 $registry" in\n${cases.join("\n")}\nesac\n${none}\n`)
    chmodSync(program, 0o755)
  }
  const said: Array<string | Uint8Array> = []
  const env = { DOCKER_CONFIG: home, PATH: home }
  return { env, said, err: (text: string | Uint8Array) => void said.push(text) }
}

const login = (name: string, password: string) => ({ auth: Buffer.from(`${name}:${password}`).toString("base64") })
const hub = "https://index.docker.io/v1/"

test.each([
  ["nginx", hub],
  ["me/app:1", hub],
  ["docker.io/me/app", hub],
  ["index.docker.io/me/app", hub],
  ["library/nginx@sha256:".concat("a".repeat(64)), hub],
  ["registry.example/app", "registry.example"],
  ["registry.example:5000/team/app:1", "registry.example:5000"],
  ["localhost/app", "localhost"],
  ["localhost:5000/app", "localhost:5000"],
  ["[::1]:5000/app", "[::1]:5000"],
  ["Registry/app", "Registry"],
  ["other.example/app", undefined],
  ["a".repeat(64), undefined],
  ["not an image", undefined],
])("%s is pulled with what docker keeps under %s", (image, key) => {
  const names = [
    hub,
    "registry.example",
    "registry.example:5000",
    "localhost",
    "localhost:5000",
    "[::1]:5000",
    "Registry",
  ]
  const cli = user({ auths: Object.fromEntries(names.map((name) => [name, login("ann", name)])) })
  const found = key && { username: "ann", password: key, serveraddress: key }
  expect(credentialsFor(cli, image)).toEqual(found)
})

test("old configurations name registries by their addresses", () => {
  const auths = { "https://registry.example:5000/v2/": login("ann", "pw"), "docker.io": login("bob", "pw") }
  const cli = user({ auths })
  const serveraddress = "https://registry.example:5000/v2/"
  expect(credentialsFor(cli, "registry.example:5000/app")).toEqual({ username: "ann", password: "pw", serveraddress })
  // This is where docker does not look.
  expect(credentialsFor(cli, "nginx")).toBeUndefined()
})

test("credentials are read from config.json in every form that docker accepts", () => {
  const auths = {
    "a.example": login("ann", "s:e:cret"),
    "b.example": { username: "bob", password: "plain" },
    "c.example": { ...login("cat", ""), identitytoken: "long" },
    "d.example": { registrytoken: "own" },
    "e.example": {},
    "f.example": { auth: "bm9ib2R5" },
    "g.example": { auth: Buffer.from("gus:old\0\0").toString("base64") },
  }
  const cli = user({ auths })
  expect(Object.keys(auths).map((host) => credentialsFor(cli, `${host}/app`))).toEqual([
    { username: "ann", password: "s:e:cret", serveraddress: "a.example" },
    { username: "bob", password: "plain", serveraddress: "b.example" },
    { username: "cat", identitytoken: "long", serveraddress: "c.example" },
    { registrytoken: "own", serveraddress: "d.example" },
    undefined,
    undefined,
    { username: "gus", password: "old", serveraddress: "g.example" },
  ])
})

test("credential helpers take precedence over the file, a registry's own helper first", () => {
  const cli = user(
    {
      auths: { "a.example": {}, "b.example": login("old", "old"), "c.example": login("old", "old") },
      credsStore: "all",
      credHelpers: { "b.example": "one" },
    },
    {
      all: {
        "get a.example": '{"Username":"ann","Secret":"pw"}',
        [`get ${hub}`]: '{"Username":"<token>","Secret":"long"}',
        "list ": `{"a.example":"ann","${hub}":"<token>"}`,
      },
      one: { "get b.example": '{"Username":"bob","Secret":"pw"}' },
    },
  )
  const all = {
    "a.example": { username: "ann", password: "pw", serveraddress: "a.example" },
    "b.example": { username: "bob", password: "pw", serveraddress: "b.example" },
    [hub]: { identitytoken: "long", serveraddress: hub },
  }
  expect(credentialsFor(cli, "a.example/app")).toEqual(all["a.example"])
  expect(credentialsFor(cli, "b.example/app")).toEqual(all["b.example"])
  expect(credentialsFor(cli, "c.example/app")).toBeUndefined()
  expect(credentialsFor(cli, "nginx")).toEqual(all[hub])
  expect(allCredentials(cli)).toEqual(all)
  expect(cli.said).toEqual([])
})

test("a missing credential helper gets one warning, and the file's credentials are used, as in docker", () => {
  const cli = user({ auths: { "a.example": login("ann", "pw") }, credsStore: "gone" })
  expect(credentialsFor(cli, "a.example/app")).toMatchObject({ username: "ann", password: "pw" })
  credentialsFor(cli, "a.example/other")
  expect(cli.said).toEqual(["WARNING: docker-credential-gone returned no registry credentials: it is not on PATH\n"])
})

test("DOCKER_AUTH_CONFIG comes before the file", () => {
  const cli = user({ auths: { "a.example": login("ann", "pw"), "b.example": login("bob", "pw") } })
  const auths = { "a.example": login("ci", "token") }
  const inCi = { ...cli, env: { ...cli.env, DOCKER_AUTH_CONFIG: JSON.stringify({ auths }) } }
  expect(credentialsFor(inCi, "a.example/app")).toMatchObject({ username: "ci", password: "token" })
  expect(credentialsFor(inCi, "b.example/app")).toMatchObject({ username: "bob" })
  expect(Object.keys(allCredentials(inCi)).sort()).toEqual(["a.example", "b.example"])
})

test("the warning about a configuration has none of its text", () => {
  const broken = user('{ "auths": { "a.example": { "password": hunter2 } } }')
  expect(credentialsFor(broken, "a.example/app")).toBeUndefined()
  expect(broken.said).toEqual([expect.stringMatching(/config\.json: it is not valid JSON\n$/)])
})

test("an unreadable config.json gets a warning, and a missing one does not", () => {
  const broken = user("{")
  expect(credentialsFor(broken, "a.example/app")).toBeUndefined()
  expect(broken.said).toEqual([expect.stringMatching(/^WARNING: Error loading config file .*config\.json: /)])
  const none = user({})
  rmSync(join(none.env.DOCKER_CONFIG, "config.json"))
  expect(credentialsFor(none, "a.example/app")).toBeUndefined()
  expect(none.said).toEqual([])
})

test.each([
  ["", undefined, 0],
  ["\n", undefined, 0],
  ['{"auths":null,"credHelpers":null,"credsStore":null}', undefined, 0],
  ['{"auths":{"b.example":null}}', undefined, 0],
  ['{"auths":{"a.example":{"auth":"YW5uOnB3","email":null}},"credHelpers":null}', "pw", 0],
  ['{"auths":{"a.example":{"auth":5}}}', undefined, 1],
  ['{"auths":["a.example"]}', undefined, 1],
  ['{"auths":"a.example"}', undefined, 1],
])("the configuration %j causes at most a warning", (text, password, warnings) => {
  const cli = user(text)
  expect(credentialsFor(cli, "a.example/app")?.password).toBe(password)
  allCredentials(cli)
  expect(cli.said).toHaveLength(warnings)
})

test("a helper may answer without reading its input", () => {
  const cli = user({ credsStore: "deaf" }, { deaf: {} })
  writeFileSync(join(cli.env.PATH, "docker-credential-deaf"), `#!/bin/sh\necho '{"Username":"ann","Secret":"pw"}'\n`)
  // More than a pipe holds, so that the write always fails.
  expect(credentialsOf(cli, "a".repeat(2 ** 21))?.password).toBe("pw")
  expect(cli.said).toEqual([])
})
