import { expect, test } from "vitest"
import { releasesOf } from "../../../rehearsal/stack/stand-ins.ts"
import { readStack } from "../../../sim/cluster/stack.ts"

test("the next releases of an image take as long to start as it does", () => {
  const { specs } = readStack({ text: "services: {api: {image: acme/api}, web: {image: 'nginx:1.29'}}" }, "shop")
  const startups = releasesOf(specs, [{ repository: "acme/api", startup_ms: 9_000 }]).map(
    ({ repository, startup_ms }) => `${repository} ${startup_ms}`,
  )
  expect(startups).toContain("acme/api:next-good 9000")
  expect(startups).toContain("nginx:next-hangs 200")
})
