import { spawnSync } from "node:child_process"
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, test } from "vitest"
import { ByHand } from "../../docker/by-hand.ts"

const fixtures = join(import.meta.dirname, "fixtures")

test.for(readdirSync(fixtures))("%s prints what it prints with the real interpreter", (name, { skip }) => {
  const [image, interpreter] = name.endsWith(".py") ? ["python", "python3"] : ["node", process.execPath]
  const cwd = mkdtempSync(join(tmpdir(), "drydock-program-"))
  const env = { PATH: process.env.PATH, PYTHONUTF8: "1" }
  const real = spawnSync(interpreter, [join(fixtures, name)], { cwd, env, encoding: "latin1" })
  rmSync(cwd, { recursive: true })
  skip(real.error !== undefined && !process.env.CI, `${interpreter} is not installed`)
  const engine = new ByHand().up(
    "c",
    image,
    { Cmd: ["sleep", "inf"] },
    { [`/${name}`]: readFileSync(join(fixtures, name), "latin1") },
  )
  expect(engine.sh("c", `cd /tmp; ${image} /${name}; echo $?`)).toBe(`${real.stdout}${real.status}\n`)
})
