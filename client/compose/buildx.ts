import { spawn } from "node:child_process"
import { delimiter } from "node:path"
import type { Cli } from "../../cli/cli.ts"
import { lineWriter } from "../../cli/compose/output.ts"
import { existsSync } from "../../core/platform/files.ts"
import { join } from "../../core/platform/path.ts"
import { contextEndpoint } from "../context.ts"
import { CliError } from "../errors.ts"
import { interruptible } from "../interruptible.ts"
import { dockerConfigFolder, type Environment } from "./environment.ts"

/** A page cannot. */
export const canRunBuildx: boolean = true

/** Whether docker and its buildx plugin are installed, in the places where docker looks. */
export function hasBuildx(cli: Cli): boolean {
  const system = ["/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec", "/opt/homebrew/lib"].map(
    (folder) => `${folder}/docker`,
  )
  const isIn = (folders: ReadonlyArray<string>, name: string) =>
    folders.some((folder) => existsSync(join(folder, name)))
  return (
    isIn(cli.env.PATH?.split(delimiter) ?? [], "docker") &&
    isIn([dockerConfigFolder(cli), ...system], "cli-plugins/docker-buildx")
  )
}

interface BuildxCall {
  readonly args: ReadonlyArray<string>
  readonly input: string
  readonly env: Environment
  /** It has the terminal to itself. */
  readonly isDrawn: boolean
}

/** Runs `docker buildx`, with its progress on standard output. Throws CliError if it fails, or is not there. */
export const runBuildx = (cli: Cli, { args, input, env, isDrawn }: BuildxCall): Promise<void> =>
  interruptible(cli, (signal) => {
    // DOCKER_HOST would hide the certificates of a context.
    const isContext = cli.tls && contextEndpoint(cli.env)?.host === cli.host
    const child = spawn("docker", ["buildx", ...args], {
      cwd: cli.cwd,
      env: { ...cli.env, ...env, ...(!isContext && { DOCKER_HOST: cli.host }) },
      stdio: ["pipe", "pipe", isDrawn ? "inherit" : "pipe"],
    })
    signal.addEventListener("abort", () => child.kill("SIGTERM"))
    // It may have ended before it has read all.
    child.stdin?.on("error", () => {}).end(input)
    child.stdout?.setEncoding("utf8").on("data", cli.out)
    const failure: Array<string> = []
    const { write, end } = lineWriter((line) => {
      if (failure.length > 0 || /^(ERROR: |unknown flag|docker: )/.test(line))
        failure.push(line.replace(/^ERROR: /, ""))
      else cli.out(`${line}\n`)
    })
    child.stderr?.on("data", write)
    return new Promise<void>((resolve, reject) => {
      const missing = new CliError("this build needs BuildKit: install docker and its buildx plugin")
      child.on("error", () => reject(missing))
      child.on("close", (code) => {
        end()
        if (code === 0) resolve()
        else
          reject(/^(unknown flag: --file|docker: )/.test(failure[0] ?? "") ? missing : new CliError(failure.join("\n")))
      })
    })
  })
