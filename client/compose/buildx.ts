import { spawn } from "node:child_process"
import { delimiter } from "node:path"
import { existsSync } from "../../core/platform/files.ts"
import { join } from "../../core/platform/path.ts"
import type { Caller } from "../caller.ts"
import { contextEndpoint } from "../context.ts"
import { CliError } from "../errors.ts"
import { interruptible } from "../interruptible.ts"
import { lineWriter } from "../output.ts"
import { dockerConfigFolder, type Environment } from "./environment.ts"

type BuildxCaller = Pick<Caller, "engine" | "env" | "host" | "tls" | "cwd" | "onInterrupt">

/** A page cannot. */
export const canRunBuildx: boolean = true

/** Whether docker and its buildx plugin are installed, in the places where docker looks. */
export function hasBuildx(caller: BuildxCaller): boolean {
  const system = ["/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec", "/opt/homebrew/lib"].map(
    (folder) => `${folder}/docker`,
  )
  const isIn = (folders: ReadonlyArray<string>, name: string) =>
    folders.some((folder) => existsSync(join(folder, name)))
  return (
    isIn(caller.env.PATH?.split(delimiter) ?? [], "docker") &&
    isIn([dockerConfigFolder(caller), ...system], "cli-plugins/docker-buildx")
  )
}

/** Points the docker command at the caller's engine. */
function dockerEnvironment(caller: BuildxCaller, env: Environment = {}): Environment {
  const host = caller.engine.host ?? caller.host
  // DOCKER_HOST would hide the certificates of a context.
  const isContext = caller.tls && contextEndpoint(caller.env)?.host === host
  return { ...caller.env, ...env, ...(!isContext && { DOCKER_HOST: host }) }
}

/** Runs `docker build`, which uses buildx, with this process's own streams. Returns its exit code. */
export async function runDockerBuild(caller: BuildxCaller, args: ReadonlyArray<string>): Promise<number> {
  let exitCode = 1
  await interruptible(caller, async (signal) => {
    const env = dockerEnvironment(caller)
    const child = spawn("docker", ["build", ...args], { cwd: caller.cwd, env, stdio: "inherit" })
    signal.addEventListener("abort", () => child.kill("SIGTERM"))
    exitCode = await new Promise<number>((resolve, reject) => {
      child.on("error", ({ message }) => reject(new CliError(`cannot run docker build: ${message}`)))
      child.on("close", (code) => resolve(code ?? 1))
    })
  })
  return exitCode
}

interface BuildxCall {
  readonly args: ReadonlyArray<string>
  readonly input: string
  readonly env: Environment
  /** It has the terminal to itself. */
  readonly isDrawn: boolean
}

/** Runs `docker buildx`, with its progress on standard output. Throws CliError if it fails, or is not there. */
export const runBuildx = (caller: Caller, { args, input, env, isDrawn }: BuildxCall): Promise<void> =>
  interruptible(caller, (signal) => {
    const child = spawn("docker", ["buildx", ...args], {
      cwd: caller.cwd,
      env: dockerEnvironment(caller, env),
      stdio: ["pipe", "pipe", isDrawn ? "inherit" : "pipe"],
    })
    signal.addEventListener("abort", () => child.kill("SIGTERM"))
    // It may have ended before it has read all.
    child.stdin?.on("error", () => {}).end(input)
    child.stdout?.setEncoding("utf8").on("data", caller.out)
    const failure: Array<string> = []
    const { write, end } = lineWriter((line) => {
      if (failure.length > 0 || /^(ERROR: |unknown flag|docker: )/.test(line))
        failure.push(line.replace(/^ERROR: /, ""))
      else caller.out(`${line}\n`)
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
