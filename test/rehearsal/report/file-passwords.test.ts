import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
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
