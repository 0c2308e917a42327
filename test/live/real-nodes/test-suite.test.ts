import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { missingLaptop, startLaptop } from "../../../testbed/laptop.ts"
import { main } from "../../../testbed/node-process.ts"

it.skipIf(missingLaptop() !== undefined)(
  "the manual's Python test passes on nodes in containers, which are gone afterwards",
  { timeout: 1_800_000 },
  async () => {
    expect(readFileSync("docs/guides/real-nodes.md", "utf8")).toContain(
      readFileSync("examples/python/test_shop.py", "utf8"),
    )
    const laptop = await startLaptop()
    onTestFinished(() => laptop.stop())
    cpSync("examples/python", laptop.folder, { recursive: true })
    const bin = join(laptop.folder, "bin")
    mkdirSync(bin)
    // There is no registry, so the image comes from the laptop's engine.
    const wrapper = `[ "$1" != deploy ] || set -- "$@" --build-on ${laptop.host}\nexec "${process.execPath}" "${main}" "$@"`
    writeFileSync(join(bin, "drydock"), `#!/bin/sh\n${wrapper}\n`, { mode: 0o755 })

    const afterwards = 'drydock machine start manager1 && docker -H "$(dirname "$DOCKER_HOST")/manager1.sock" ps'
    const args = ["up", "--containers", "--engine", laptop.host, "--workers", "0", "--"]
    const env = { PATH: `${bin}:${process.env.PATH}`, no_proxy: "127.0.0.1" }
    const { code, stderr } = await laptop.drydock([...args, "sh", "-c", `python3 -m unittest && ${afterwards}`], env)
      .done
    expect(code, stderr).toBe(0)
    expect(stderr).toContain("Ran 1 test")
    expect(await laptop.objects()).toEqual([])
  },
)
