import { expect, it } from "vitest"
import { hooksLabel } from "../../../core/model/labels/values/hooks.ts"
import { engineErrorWithoutSecrets, failureWithDetail } from "../../../nodes/agent/failure.ts"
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

it.each(["PreStart", "PostStart", "PreStop"])("a password in the environment of a %s hook is removed", (kind) => {
  const Labels = hooksLabel.written({}, { [kind]: [{ Cmd: ["add-user"], Env: ["ADMIN_PASSWORD=plum-47"] }] })
  const assignment = { spec: { ContainerSpec: { Labels } } } as unknown as Assignment
  expect(failureWithDetail("error", "+ add-user admin plum-47", assignment).Detail).toBe("+ add-user admin ***")
})

it.each([{ o: "username=me,password=plum-47,ro" }, { secret_key: "plum-47" }, { device: "dav://me:plum-47@files" }])(
  "a password in the volume options %j is removed from an engine's error",
  (Options) => {
    const ContainerSpec = { Env: ["PASSWORD=mount"], Mounts: [{ VolumeOptions: { DriverConfig: { Options } } }] }
    const assignment = { spec: { ContainerSpec } } as unknown as Assignment
    expect(engineErrorWithoutSecrets("cannot mount as me with plum-47", assignment)).toBe("cannot mount as me with ***")
    expect(failureWithDetail("error", "plum-47", assignment).Detail).toBe("***")
  },
)

it.each([
  ["a file in Latin-1", "# f\xfcr die Datenbank\npassword = hunter=22\n", "login with ***"],
  ["a binary keystore", "\xfe\xed\0\0\npassword = hunter=22\n", "login with hunter=22"],
])("settings are looked for in a secret that is %s only if it is text", (_, content, detail) => {
  const secrets = [{ spec: { Data: Buffer.from(content, "latin1").toString("base64") } }]
  const assignment = { spec: {}, secrets } as unknown as Assignment
  expect(failureWithDetail("unhealthy", "login with hunter=22", assignment).Detail).toBe(detail)
})
