import { expect, it } from "vitest"
import { patchLines } from "../../../rehearsal/report/patch.ts"

/** The patch that adds a service with these lines to a file. */
const patchOf = (lines: string): string =>
  patchLines("services:\n", `services:\n  db:\n${lines.replace(/^/gm, "    ")}\n`).join("\n")

it.each([
  "environment:\n  POSTGRES_PASSWORD: tulip-42",
  "environment: { API_TOKEN: 'tulip-42' }",
  "environment:\n  - POSTGRES_PASSWORD=tulip-42",
  "environment:\n  DB: postgres://app:tulip-42@db/app",
  "command: redis-server --requirepass tulip-42",
  "command:\n  - --requirepass\n  - tulip-42",
  "command: >\n  redis-server\n  --requirepass tulip-42",
  'healthcheck:\n  test: ["CMD", "redis-cli", "-a", "tulip-42", "ping"]',
])("a patch hides the password in %j", (lines) => {
  expect(patchOf(lines)).toContain("***")
  expect(patchOf(lines).replace(/(?<=[:-] )"\*{3}"$|\*{3}/m, "tulip-42")).toContain(lines.split("\n").at(-1))
})

it.each([
  `environment:\n  POSTGRES_PASSWORD: \${DB_PASSWORD:?is needed}`,
  "environment:\n  POSTGRES_PASSWORD_FILE: /run/secrets/password",
  "secrets: [db_password]",
  "secrets:\n  - source: db_password",
])("a patch shows %j, which only says where a password is", (lines) => {
  expect(patchOf(lines)).not.toContain("***")
})

it("a patch shows an image whose name is also a password", () => {
  const patch = patchOf("image: postgres\nenvironment: { POSTGRES_PASSWORD: postgres }")
  expect(patch).toContain("image: postgres")
  expect(patch).toContain('POSTGRES_PASSWORD: "***"')
})
