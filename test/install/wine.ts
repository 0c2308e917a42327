import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { expect } from "vitest"
import { hasRequirement } from "../support/requirement.ts"

const nodeFolder = "/opt/node-windows"

export const hasWine = (): boolean =>
  hasRequirement(
    "wine and tools/windows-node.sh",
    existsSync(join(nodeFolder, "node.exe")) && spawnSync("wine", ["--version"]).status === 0,
  )

/** A fresh Windows with Node and npm. Programs in C:\npm are on its PATH. */
export class Wine {
  readonly #home = mkdtempSync(join(tmpdir(), "drydock-wine-"))
  readonly env: NodeJS.ProcessEnv = {
    PATH: process.env.PATH,
    HOME: this.#home,
    LANG: "C.UTF-8",
    WINEPREFIX: join(this.#home, "wine"),
    WINEPATH: `Z:${nodeFolder.replaceAll("/", "\\")};C:\\npm`,
    WINEDEBUG: "-all",
    WINEDLLOVERRIDES: "mscoree,mshtml,winemenubuilder.exe=",
  }

  async boot(): Promise<void> {
    await this.#wine(["winecfg", "-v", "win10"], this.#home, 0)
  }

  /** Where Linux has a path of drive C. */
  path(name: string): string {
    return join(this.#home, "wine/drive_c", name)
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(this.path(name)), { recursive: true })
      writeFileSync(this.path(name), content)
    }
  }

  /** Runs a line of cmd.exe in a folder of drive C, and returns what it prints. */
  run(folder: string, line: string, exitCode = 0): Promise<string> {
    return this.#wine(["cmd", "/c", ...line.split(" ")], this.path(folder), exitCode)
  }

  remove(): void {
    for (const option of ["--kill", "--wait"]) spawnSync("wineserver", [option], { env: this.env })
    rmSync(this.#home, { recursive: true, force: true, maxRetries: 5 })
  }

  async #wine(args: ReadonlyArray<string>, cwd: string, exitCode: number): Promise<string> {
    // Under wine, Node cannot write to a Unix pipe.
    const log = join(mkdtempSync(join(this.#home, "run-")), "log")
    const output = openSync(log, "a")
    const [status] = await once(spawn("wine", args, { cwd, env: this.env, stdio: ["ignore", output, output] }), "exit")
    closeSync(output)

    const text = readFileSync(log, "utf8")
    expect(status, text).toBe(exitCode)
    return text
  }
}
