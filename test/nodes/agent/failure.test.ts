import { expect, it } from "vitest"
import { failureWithDetail } from "../../../nodes/agent/failure.ts"
import type { Assignment } from "../../../nodes/protocol/dispatcher.ts"

/** What is kept of a health check's output, for a task with these variables and one secret. */
function kept(output: string, Env: ReadonlyArray<string>, secret: string): string | undefined {
  const secrets = [{ spec: { Data: Buffer.from(secret).toString("base64") } }]
  const assignment = { spec: { ContainerSpec: { Env } }, secrets } as unknown as Assignment
  return failureWithDetail("unhealthy", output, assignment).Detail
}

it.each([
  "hunter=22\n",
  "USER=admin\nDB_PASSWORD=hunter=22\n",
  'DB_PASSWORD="hunter=22"\r\n',
  "export DB_PASS='hunter=22'\n",
  "[client]\nuser = admin\npassword = hunter=22\n",
  "db:\n  user: admin\n  password: hunter=22\n",
  '{\n  "token": "hunter=22",\n  "user": "admin"\n}\n',
  "postgres://admin:hunter=22@db/shop\n",
])("a password from the secret %j is removed from a health check's output", (secret) => {
  expect(kept("admin cannot log in with hunter=22", [], secret)).toBe("admin cannot log in with ***")
})

it("only the secret values of variables are removed", () => {
  const variables = ["Db:Password=hunter22", "URL=pg://me:other1@db", "HOST=db.local:5432"]
  expect(kept("hunter22 and other1 fail at db.local:5432", variables, "")).toBe("*** and *** fail at db.local:5432")
})
