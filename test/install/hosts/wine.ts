import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { expect } from "vitest"
import { hasRequirement } from "../../support/requirement.ts"

const nodeFolder = "/opt/node-windows"
const wine = "/opt/node-wine/lib/wine/wine64"
const wineServer = "/opt/node-wine/lib/wine/wineserver"

export const hasWine = (): boolean =>
  hasRequirement("tools/windows-node.sh", existsSync(join(nodeFolder, "node.exe")) && existsSync(wine))

/** A fresh Windows with Node and npm. Programs in C:\npm are on its PATH. */
export class Wine {
  readonly #home = mkdtempSync(join(tmpdir(), "drydock-wine-"))
  readonly env: NodeJS.ProcessEnv = {
    PATH: process.env.PATH,
    HOME: this.#home,
    LANG: "C.UTF-8",
    WINEPREFIX: join(this.#home, "wine"),
    WINEPATH: `Z:${nodeFolder.replaceAll("/", "\\")};C:\\npm`,
    LD_LIBRARY_PATH: "/opt/node-wine/lib/x86_64-linux-gnu",
    WINEDEBUG: "-all",
    WINEDLLOVERRIDES: "mscoree,mshtml,winemenubuilder.exe=",
  }

  async boot(): Promise<void> {
    mkdirSync(join(this.#home, "wine"))
    // Otherwise Windows would boot again for each command.
    spawnSync(wineServer, ["--persistent=60"], { env: this.env, stdio: "ignore" })
    await this.#wine(["reg", "add", "HKCU\\Software\\Wine", "/v", "Version", "/d", "win10", "/f"], this.#home, 0)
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
    for (const option of ["--kill", "--wait"]) spawnSync(wineServer, [option], { env: this.env })
    rmSync(this.#home, { recursive: true, force: true, maxRetries: 5 })
  }

  async #wine(args: ReadonlyArray<string>, cwd: string, exitCode: number): Promise<string> {
    // Under wine, Node cannot write to a Unix pipe.
    const log = join(mkdtempSync(join(this.#home, "run-")), "log")
    const output = openSync(log, "a")
    const [status] = await once(spawn(wine, args, { cwd, env: this.env, stdio: ["ignore", output, output] }), "exit")
    closeSync(output)

    const text = readFileSync(log, "utf8")
    expect(status, text).toBe(exitCode)
    return text
  }
}
