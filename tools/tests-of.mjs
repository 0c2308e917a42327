// Finds the tests of a source file or folder, for `npm test -- SOURCE_PATH`.
import { readFileSync } from "node:fs"
import { posix, relative } from "node:path"

/** Those of `tests` that mirror a path, such as test/core/ip.test.ts for core/ip.ts, or import that file. */
function ownTests(path, tests) {
  const mirror = `test/${path.replace(/\.tsx?$/, "")}`
  const imports = (test) => /\.tsx?$/.test(path) && readFileSync(test, "utf8").includes(`../${path}"`)
  return tests.filter((test) => test.startsWith(`${mirror}.`) || test.startsWith(`${mirror}/`) || imports(test))
}

/**
 * Chooses among the test files that `isInTiers` accepts. If the source has none of its own, `chosen` has those of
 * `folder`, the nearest one above that has any. `leftOut` has the source's own tests in other tiers.
 */
export function testsOf(source, tests, isInTiers = () => true) {
  const path = relative(".", source).replaceAll("\\", "/")
  const own = ownTests(path, tests)
  const leftOut = own.filter((test) => !isInTiers(test))
  let chosen = own.filter(isInTiers)
  let folder
  while (chosen.length === 0 && (folder ?? path).includes("/")) {
    folder = posix.dirname(folder ?? path)
    chosen = ownTests(folder, tests).filter(isInTiers)
  }
  return { chosen, folder, leftOut }
}
