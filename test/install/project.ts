import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { reserveNetwork } from "../support/ports.ts"
import { type Ended, runProgram, succeeded } from "../support/processes.ts"
import { isRoot, root, stack, stackEnv } from "./testbed.ts"

type Env = Readonly<Record<string, string | undefined>>

const nobody = 65_534

/** The folder of somebody who has just heard of the product: outside the checkout, in an empty home, without root. It has a stack.yml. */
export class EmptyProject {
  readonly home = mkdtempSync(join(tmpdir(), "drydock-install-"))
  readonly folder = join(this.home, "project")
  readonly #env: Env

  /** `path`: folders that come first on the PATH. */
  constructor(...path: ReadonlyArray<string>) {
    const own = [join(this.folder, "node_modules/.bin"), join(this.home, ".local/bin")]
    const network = Object.entries(process.env).filter(([name]) =>
      /^(NODE_EXTRA_CA_CERTS|(https?|no)_proxy)$/i.test(name),
    )
    this.#env = {
      ...Object.fromEntries(network),
      ...stackEnv,
      HOME: this.home,
      PATH: [...path, ...own, "/usr/local/bin", dirname(process.execPath), "/usr/bin", "/bin"].join(":"),
      npm_config_update_notifier: "false",
      npm_config_audit: "false",
      YARN_ENABLE_TELEMETRY: "0",
    }
    this.write("package.json", JSON.stringify({ name: "empty", version: "1.0.0", private: true }))
    this.write("stack.yml", stack)
  }

  write(path: string, content: string | Uint8Array): void {
    mkdirSync(dirname(join(this.folder, path)), { recursive: true })
    writeFileSync(join(this.folder, path), content)
    this.#handOver()
  }

  /** Runs a script in bash. */
  try(script: string, env: Env = {}): Promise<Ended> {
    const options = { cwd: this.folder, env: { ...this.#env, ...env }, ...(isRoot && { uid: nobody, gid: nobody }) }
    return runProgram("bash", ["--norc", "-eo", "pipefail", "-c", script], options)
  }

  /** Runs a script that must succeed, and returns all that it prints. */
  async run(script: string, env: Env = {}): Promise<string> {
    return succeeded(await this.try(script, env))
  }

  /** Starts a daemon on a simulated engine, runs a script with DOCKER_HOST leading to it, and ends it. Its log is daemon.log. */
  async withDaemon(script: string, command = "drydock"): Promise<Ended> {
    // The port of a swarm is the same everywhere, so each daemon takes a loopback address of its own.
    const address = `${await reserveNetwork()}.1`
    return this.try(`
      export DOCKER_HOST=unix://$HOME/api.sock
      set -m
      : >daemon.log
      ${command} daemon --engine sim: -H $DOCKER_HOST --listen-addr ${address} --advertise-addr ${address} >daemon.log 2>&1 &
      set +m
      trap "kill -- -$!; wait" EXIT
      until grep -qw ready daemon.log; do kill -0 $! || { cat daemon.log; exit 1; }; sleep 0.1; done
      ${script}`)
  }

  /** A clone of what is committed, beside the project: what others get. */
  clone(): string {
    const folder = join(this.home, "clone")
    execFileSync("git", ["clone", "--quiet", "--depth=1", `file://${root}`, folder], { stdio: "pipe" })
    this.#handOver()
    return folder
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true, maxRetries: 5 })
  }

  #handOver(): void {
    if (isRoot) execFileSync("chown", ["-Rh", `${nobody}:${nobody}`, this.home])
  }
}
