// Finds the tests of a source file or folder, for `npm test -- SOURCE_PATH`.
import { readdirSync, readFileSync } from "node:fs"
import { posix } from "node:path"

const testFiles = () =>
  readdirSync("test", { recursive: true })
    .map((path) => `test/${path.replaceAll("\\", "/")}`)
    .filter((path) => path.endsWith(".test.ts") && !path.includes("/node_modules/"))

/**
 * The tests that mirror a path, such as test/core/ip.test.ts for core/ip.ts, and for a file also those that import it.
 * If there are none, it returns those of the folder above.
 */
export function testsOf(source, tests = testFiles()) {
  const path = posix.normalize(source.replaceAll("\\", "/")).replace(/\/$/, "")
  const mirror = `test/${path.replace(/\.tsx?$/, "")}`
  const imports = (test) => /\.tsx?$/.test(path) && readFileSync(test, "utf8").includes(`../${path}"`)
  const found = tests.filter((test) => test.startsWith(`${mirror}.`) || test.startsWith(`${mirror}/`) || imports(test))
  return found.length > 0 || !path.includes("/") ? found : testsOf(posix.dirname(path), tests)
}
