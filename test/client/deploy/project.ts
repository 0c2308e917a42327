import { execFileSync } from "node:child_process"
import { expect } from "vitest"
import { ProjectCluster } from "../../cli/stack/project.ts"

export const sleeper = { image: "alpine", command: "sleep 1d", stop_signal: "SIGKILL" }

/** A folder with the project "shop", and a simulated cluster for `drydock deploy`. */
export class Checkout extends ProjectCluster {
  save(services: object, more: object = {}): void {
    this.write("compose.yaml", JSON.stringify({ name: "shop", services, ...more }, undefined, 2))
  }

  track(...paths: ReadonlyArray<string>): void {
    for (const args of [
      ["init", "-q"],
      ["add", ...paths],
    ])
      execFileSync("git", args, { cwd: this.folder })
  }

  /** Returns what it prints. */
  async deploys(exitCode = 0, ...flags: ReadonlyArray<string>): Promise<string> {
    const { code, text } = await this.run("deploy", ...flags)
    expect(code, text).toBe(exitCode)
    return text
  }
}
