import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { CheckoutBoundary } from "../../../client/files/checkout-boundary.ts"

const home = realpathSync(mkdtempSync(join(tmpdir(), "boundary-")))
afterAll(() => rmSync(home, { recursive: true }))
for (const folder of [".git", ".ssh", "downloads", "shop/.git", "shop/deploy", "shop/conf", "shop-keys"])
  mkdirSync(join(home, folder), { recursive: true })
symlinkSync("../.ssh", join(home, "shop/link"))
for (const name of ["stack.yml", ".env", ".netrc"]) writeFileSync(join(home, name), "")

it.each([
  ["shop/deploy", "shop/conf", false],
  ["shop/deploy", "shop/missing", false],
  ["shop/deploy", "shop/link", true],
  ["shop/deploy", "shop/.git", true],
  ["shop/deploy", "shop-keys", true],
  ["downloads", "downloads", false],
  ["downloads", ".ssh", true],
  [".", "stack.yml", false],
  [".", ".env", false],
  [".", ".netrc", true],
  [".", ".", true],
  [".", "downloads", true],
  ["..", ".ssh", true],
])("for a file in %s, whether %s is excluded is %s", (folder, path, isExcluded) => {
  expect(new CheckoutBoundary([join(home, folder, "stack.yml")], home).excludes(join(home, path))).toBe(isExcluded)
})
