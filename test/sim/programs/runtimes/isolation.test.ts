import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, afterEach, expect, test, vi } from "vitest"
import { ByHand } from "../../docker/by-hand.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-isolation-"))
const [kept, made] = [join(folder, "kept"), join(folder, "made")]
writeFileSync(kept, "of this computer")
afterAll(() => rmSync(folder, { recursive: true }))
afterEach(() => vi.unstubAllEnvs())

test.for([
  [
    "node",
    "-e",
    `console.log(fs.existsSync("/../..${kept}"), "OF_THIS_COMPUTER" in process.env)
fs.mkdirSync("${folder}", { recursive: true }); fs.writeFileSync("/../..${made}", "a")`,
  ],
  [
    "python",
    "-c",
    `import os
print(os.path.exists("/../..${kept}"), "OF_THIS_COMPUTER" in os.environ)
os.makedirs("${folder}"); f = open("/../..${made}", "w"); f.write("a"); f.close()`,
  ],
] as const)("a program of %s has neither the files nor the variables of this computer", (Cmd) => {
  vi.stubEnv("OF_THIS_COMPUTER", "1")
  const engine = new ByHand().up("app", Cmd[0], { Cmd })
  expect(engine.log("app").toLowerCase().trim()).toBe("false false")
  expect(engine.state("app")).toMatchObject({ Status: "exited", ExitCode: 0 })
  expect(existsSync(made)).toBe(false)
})
