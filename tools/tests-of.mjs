// Finds the tests of a source file or folder, for `npm test -- SOURCE_PATH`.
import { readFileSync } from "node:fs"
import { posix, relative } from "node:path"

/** Whether a test mirrors a path, as test/core/ip.test.ts does core/ip.ts, or lies in its mirror. */
function mirrors(test, path) {
  const mirror = `test/${path.replace(/\.tsx?$/, "")}`
  return test.startsWith(`${mirror}.`) || test.startsWith(`${mirror}/`)
}

const imports = (test, path) => /\.tsx?$/.test(path) && readFileSync(test, "utf8").includes(`../${path}"`)

/**
 * Chooses among the test files that `isInTiers` accepts: those that mirror or import the source. If none mirrors it,
 * `chosen` also has those of `folder`, the nearest one above that has any. That is never a top folder, whose tests would
 * pass without reaching the source. `leftOut` has the source's own tests in other tiers.
 */
export function testsOf(source, tests, isInTiers = () => true) {
  const path = relative(".", source).replaceAll("\\", "/")
  const own = tests.filter((test) => mirrors(test, path) || imports(test, path))
  const leftOut = own.filter((test) => !isInTiers(test))
  const chosen = own.filter(isInTiers)
  if (chosen.some((test) => mirrors(test, path))) return { chosen, folder: undefined, leftOut }

  for (let folder = posix.dirname(path); folder.includes("/"); folder = posix.dirname(folder)) {
    const beside = tests.filter((test) => mirrors(test, folder) && isInTiers(test))
    if (beside.length > 0) return { chosen: [...new Set([...chosen, ...beside])], folder, leftOut }
  }
  return { chosen, folder: undefined, leftOut }
}
