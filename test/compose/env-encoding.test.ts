import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { earlyEnvironment } from "../../client/compose/read-project.ts"
import { Cluster } from "../../sim/index.ts"

// The values are those of docker compose 2.40, but for the last: compose has a U+FFFD for each byte of a cut-off character.
it.each([
  ["# f\xfcr\r\nA=1\r\n", "1"],
  ["A=f\xc3\xbcr # f\xfcr", "für"],
  ['A="f\xfcr"', "f\ufffdr"],
  ["A=\xe4\xb0x", "\ufffdx"],
])("the bytes %j in .env and env_file set A to %s", (bytes, value) => {
  const cwd = mkdtempSync(join(tmpdir(), "drydock-env-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, ".env"), bytes, "latin1")
  const path = join(cwd, "compose.yaml")
  writeFileSync(path, "services: { web: { image: nginx, env_file: .env, environment: [B=$A] } }")

  const warnings: Array<unknown> = []
  const reader = {
    cwd,
    env: {},
    err: (text: unknown) => void warnings.push(text),
    now: () => 0,
    stdin: () => expect.unreachable(),
  }
  const { env } = earlyEnvironment(reader, { envFiles: [], files: [], profiles: [], directory: "", name: "" })
  expect(env.A).toBe(value)
  expect(warnings).toEqual(value.includes("\ufffd") ? [expect.stringContaining("the value of A")] : [])

  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  cluster.deploy({ path }, "s", { compat: "spec" })
  expect(cluster.service("s_web").Spec.TaskTemplate.ContainerSpec?.Env).toEqual([`A=${value}`, `B=${value}`])
})
