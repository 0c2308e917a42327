import { expect, it } from "vitest"
import { listReader } from "../../../core/store/list-reader.ts"
import { withoutSecrets } from "../../../nodes/agent/failure.ts"
import { secretsIn } from "../../../nodes/diagnosis/log-lines.ts"

function secretsWith(value: string) {
  const meta = { ID: "id", Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "" }
  const reader = listReader({ secrets: [{ ...meta, Spec: { Name: "word", Labels: {}, Data: btoa(value) } }] })
  return secretsIn(reader, { ContainerSpec: { Secrets: [{ SecretID: "id", SecretName: "word" }] } })
}

it.each(["p%40ss%22w", 'p@ss\\"w', "cEBzcyJ3", "cEBzcyJ3Cg=="])("the encoded secret %s is removed", (encoded) => {
  expect(withoutSecrets(`refused ${encoded}`, secretsWith('p@ss"w\n'))).toBe("refused ***")
})

it("the log of a task is withheld if a secret is too short to be removed", () => {
  expect(secretsWith("123\n")).toBeUndefined()
})
