import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { afterAll, expect, it } from "vitest"
import { Document, isScalar, parseDocument, visit } from "yaml"
import { withoutPasswords, withPasswordsOf } from "../../../rehearsal/report/file-passwords.ts"
import { hidingValues } from "../../../rehearsal/report/hidden-values.ts"
import { drydock } from "../../cli/helper.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-passwords-"))
afterAll(() => rmSync(folder, { recursive: true }))

const file = `services:
  db:
    image: postgres:17
    environment:
      # POSTGRES_PASSWORD: tulip-1
      POSTGRES_PASSWORD: tulip-2
  cache:
    image: redis:7
    command: redis-server --requirepass tulip-3
    environment:
      POSTGRES_PASSWORD: tulip-4
  web:
    image: app:1
    environment:
      - DATABASE_URL=postgres://app:tulip-2@bd/app
      - SFTP_USERS=foo:tulip-5:1001
      - STRIPE=tulip7Xq2Vw9pL4Zr8Kd3
`

async function rehearse(...options: ReadonlyArray<string>): Promise<string> {
  const path = join(folder, "stack.yml")
  writeFileSync(path, file)
  const argv = ["rehearse", "--offline", "--managers=1", "--workers=1", ...options, path]
  const { stdout, stderr } = await drydock(argv, {}, { env: {}, cwd: folder })
  expect(stderr).not.toContain("tulip")
  return stdout
}

it("no format of a report has a password of the file, and --fix keeps them all", async () => {
  const formats = ["html", "junit", "sarif"]
  const json = await rehearse("--json", "--fix", ...formats.map((format) => `--${format}=${join(folder, format)}`))
  const fixed = readFileSync(join(folder, "stack.yml"), "utf8")
  expect(fixed).not.toBe(file)
  expect(fixed).not.toContain("***")
  expect(fixed.split("\n")).toEqual(expect.arrayContaining(file.split("\n")))

  expect(JSON.parse(json).files[0].text).toContain("image: postgres:17")
  for (const report of [json, ...formats.map((format) => readFileSync(join(folder, format), "utf8"))])
    expect(report).not.toContain("tulip")
})

it("a report serves as a baseline as well as its file does", async () => {
  const [report, old] = [join(folder, "report.json"), join(folder, "old.yml")]
  writeFileSync(report, await rehearse("--json"))
  writeFileSync(old, file)
  const outcomesWith = async (baseline: string): Promise<unknown> =>
    JSON.parse(await rehearse("--json", "--baseline", baseline)).outcomes
  expect(await outcomesWith(report)).toEqual(await outcomesWith(old))
})

it("a hidden file gets its passwords back from a later version, and a made-up one for a removed line", () => {
  const later = file.replace("redis:7", "redis:8").replace(/.*requirepass.*\n/, "")
  expect(withPasswordsOf(later, withoutPasswords(file))).toBe(file.replace("tulip-3", "hidden"))
})

it("the file of an older report keeps the passwords that it has", () => {
  expect(withPasswordsOf(file.replaceAll("tulip", "rose"), file)).toBe(file)
})

it("a report hides a password wherever it stands, unless it is also a word or a name", () => {
  const hide = hidingValues(["image: my-db\nA_PASSWORD: my-db\nB_PASSWORD: service\nC_PASSWORD: tulip-1"], {})
  expect(hide("the service my-db refuses tulip-1")).toBe("the service my-db refuses ***")
})

it.each(["environment: [CREDS]", "environment:\n  - CREDS", "environment:\n  CREDS:"])(
  "a report hides the variable that %j takes from the shell",
  (text) => expect(hidingValues([text], { CREDS: "plain words" })("a plain words")).toBe(`a \${CREDS}`),
)

/** A file as `--json` prints it: hidden by itself, and again as a part of all output. */
const reported = (text: string): string => JSON.parse(hidingValues([text], {})(JSON.stringify(withoutPasswords(text))))

/** The errors, keys, aliases and collections of a YAML text, and its number of lines. */
function shapeOf(text: string): unknown {
  const document = parseDocument(text, { logLevel: "silent" })
  const nodes: Array<string> = []
  visit(document, {
    Node(key, node, path) {
      nodes.push(`${path.length} ${key} ${isScalar(node) && key === "key" ? node.source : node.constructor.name}`)
    },
  })
  return { errors: document.errors.map(({ code }) => code), nodes, lines: text.split("\n").length }
}

it.each([
  "x-a: &a tulip-1\nenvironment: { DB_PASSWORD: *a }",
  "environment: { FIRST: &a tulip-1, DB_PASSWORD: *a }",
  "x-a: &a tulip-1\ncommand: [redis-server, --requirepass, *a]",
  "x-a: &a --requirepass\ncommand: [redis-server, *a, tulip-1]",
  "x-a: &a DB_PASSWORD\nenvironment: { *a : tulip-1 }",
  "x-a: &a { STRIPE: tulip7Xq2Vw9pL4Zr8Kd3 }\nx-b: &b { <<: *a }\nenvironment: { <<: [*b] }",
  "x-a: &a [STRIPE=tulip7Xq2Vw9pL4Zr8Kd3]\nenvironment: *a",
  "x-a: &a public\nx-b: &a tulip-1\nenvironment: &e { DB_PASSWORD: *a, SELF: *e }",
  "environment: [A_TOKEN=ab, B_TOKEN=, DB_PASSWORD=tulip-1]\nlabels: [token=]",
  "environment: { image: 'postgres://app:tulip-1@db' }",
  "DB_PASSWORD: 'tulip''s'",
  "DB_PASSWORD: a tulip\n  and a rose\nnext: 1",
  "DB_PASSWORD: >\n  a tulip\n  and a rose\nnext: 1",
  "command: >\n  redis-server --requirepass\n  tulip-1\nnext: 1",
])("a report hides the password of %j, and keeps the file's structure", (text) => {
  expect(reported(text)).not.toContain("tulip")
  expect(shapeOf(reported(text))).toEqual(shapeOf(text))
})

it.each([
  "constraints: [node.labels.auth==true, node.labels.secrets==yes]",
  "constraints:\n  - node.labels.secrets == vault-1\n  - engine.labels.token!=hardware\n  - node.labels.key==hardware",
  "x-where: &where node.labels.secrets==vault-1\nconstraints: [*where]",
  "image: acme/jwt-server:1.2.3\nvolumes: [./secrets:/etc/app, tokens:/data]\nextra_hosts: [token-server:10.0.0.1]",
  "environment: [COOKIE_SECURE=true]",
])("a report shows %j as it is", (text) => expect(reported(text)).toBe(text))

it.each([
  "Assumed: worker1 has labels.auth=true; worker1 has labels.secrets=vault-1; all images exist",
  "docker node update --label-add secrets=true worker1",
])("a report prints %j", (line) => {
  expect(hidingValues(["constraints: [node.labels.auth==true, node.labels.secrets==vault-1]"], {})(line)).toBe(line)
})

it("a hidden value leaves the tags after it", () => {
  expect(hidingValues([], {})("<td>token=a<b</td><td>password=c</td>")).toBe("<td>token=***</td><td>password=***</td>")
})

it("hiding keeps the structure of every YAML file among the tests and examples", () => {
  const paths = ["test", "examples"].flatMap((top) => {
    const root = join(import.meta.dirname, "../../..", top)
    const names = readdirSync(root, { recursive: true, encoding: "utf8" })
    return names
      .filter((name) => /\.ya?ml$/.test(name) && !name.includes("node_modules"))
      .map((name) => join(root, name))
  })
  const texts = paths.map((path) => [path, readFileSync(path, "utf8")] as const)
  expect(texts.filter(([, text]) => withoutPasswords(text) !== text).length).toBeGreaterThan(5)
  for (const [path, text] of texts) {
    expect(shapeOf(reported(text)), path).toEqual(shapeOf(text))
    expect(withPasswordsOf(text, withoutPasswords(text)), path).toBe(text)
  }
})

it("hiding removes any password and keeps the structure, in every style of YAML", () => {
  const part = fc.string({ unit: fc.constantFrom(..."ab1 '\"\\#:,[]{}*&=\n"), maxLength: 12 })
  const style = fc.record({
    defaultStringType: fc.constantFrom("PLAIN", "QUOTE_SINGLE", "QUOTE_DOUBLE", "BLOCK_FOLDED", "BLOCK_LITERAL"),
    collectionStyle: fc.constantFrom("block", "flow"),
    lineWidth: fc.constantFrom(0, 20),
  })
  fc.assert(
    fc.property(part, part, style, (start, end, options) => {
      const password = `${start}tulip${end}`
      const services = { a: { environment: { PASSWORD: password } }, b: { environment: [`PASSWORD=${password}`] } }
      const text = new Document({ services }).toString({ ...options, defaultKeyType: "PLAIN", minContentWidth: 0 })
      fc.pre(parseDocument(text).errors.length === 0)
      expect(reported(text)).not.toContain("tulip")
      expect(shapeOf(reported(text))).toEqual(shapeOf(text))
    }),
    { numRuns: 300 },
  )
})

it.each([
  ["is not valid YAML", "services: { web: [", /the stack file in .* is not valid YAML/],
  [
    "needs a file that is gone",
    "services: { web: { extends: { file: gone.yml, service: a } } }",
    /Warning: .* is not rehearsed/,
  ],
])("a baseline whose stack %s is not passed over in silence", async (_, text, message) => {
  const [report, path] = [join(folder, "unreadable.json"), join(folder, "new.yml")]
  writeFileSync(report, JSON.stringify({ findings: [], files: [{ path, text }] }))
  writeFileSync(path, "services: { web: { image: app } }")
  const argv = ["rehearse", "--offline", "--managers=1", "--workers=0", "--baseline", report, path]
  expect((await drydock(argv, {}, { env: {}, cwd: folder })).stderr).toMatch(message)
})
