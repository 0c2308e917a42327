import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { drydock } from "../helper.ts"

const cwd = mkdtempSync(join(tmpdir(), "interrupt-"))
writeFileSync(
  join(cwd, "compose.yaml"),
  "services: { web: { image: shop/web:2, build: { dockerfile_inline: FROM scratch } } }",
)
afterAll(() => rmSync(cwd, { recursive: true }))

it.each([
  ["build", "POST /build", "Building"],
  ["push", "POST /images/shop/web/push", "Pushing"],
])("a command interrupted by ctrl-C is not reported as done: %s", async (command, interruptedAt, said) => {
  const { exitCode, stderr, seen } = await drydock(["compose", command], {}, { cwd, interruptedAt })
  expect({ exitCode, last: stderr.trim().split("\n").at(-1)?.trim() }).toEqual({ exitCode: 130, last: `web ${said}` })
  expect(seen).toHaveLength(1)
})
