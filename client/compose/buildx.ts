import { execFile, spawn } from "node:child_process"
import { delimiter } from "node:path"
import { atLeast } from "../../core/api-version.ts"
import { existsSync } from "../../core/platform/files.ts"
import { join } from "../../core/platform/path.ts"
import type { Caller } from "../caller.ts"
import { readJson, valueAt } from "../connection/context.ts"
import { CliError } from "../errors.ts"
import { interruptible } from "../interruptible.ts"
import { lineWriter } from "../tasks/output.ts"
import { type DockerEnvironment, openDockerEnvironment } from "./docker-environment.ts"
import { dockerConfigFolder, type Environment } from "./environment.ts"

type BuildxCaller = Pick<Caller, "engine" | "env" | "host" | "tls" | "cwd" | "onInterrupt">

/** Whether buildx can be run at all. It is false in the web page's version of this module. */
export const canRunBuildx: boolean = true

/** Whether docker and its buildx plugin are installed, in the places where docker looks. */
export function hasBuildx(caller: BuildxCaller): boolean {
  const { env } = caller
  const isWindows = process.platform === "win32"
  const system = isWindows
    ? [env.ProgramData ?? [], env.ProgramFiles ?? []].flat()
    : ["/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec", "/opt/homebrew/lib"]
  const config = dockerConfigFolder(caller)
  const extra = valueAt(readJson(join(config, "config.json")), "cliPluginsExtraDirs")
  const plugins = [
    ...(Array.isArray(extra) ? extra.map(String) : []),
    join(config, "cli-plugins"),
    ...system.map((folder) => join(folder, "docker/cli-plugins")),
  ]

  const isIn = (folders: ReadonlyArray<string>, name: string) =>
    folders.some((folder) => existsSync(join(folder, isWindows ? `${name}.exe` : name)))
  return isIn((env.PATH ?? env.Path)?.split(delimiter) ?? [], "docker") && isIn(plugins, "docker-buildx")
}

/** The major and minor version of one of docker's plugins; undefined if it cannot be run. */
export const pluginVersion = (caller: BuildxCaller, plugin: "buildx" | "compose"): Promise<string | undefined> =>
  new Promise((resolve) => {
    // This needs no engine, so docker must not log in to one, or look for its certificates.
    const env = { ...caller.env, DOCKER_HOST: "", DOCKER_CONTEXT: "default", DOCKER_TLS: "", DOCKER_TLS_VERIFY: "" }
    execFile("docker", [plugin, "version"], { env }, (_, text) => resolve(/ v?(\d+\.\d+)\./.exec(text)?.[1]))
  })

/** Whether buildx is older than 0.17. If it cannot be run, the build reports that. */
export async function hasOldBuildx(caller: BuildxCaller): Promise<boolean> {
  const version = await pluginVersion(caller, "buildx")
  // A buildx that was built from source reports version 0.0.0.
  return version !== undefined && version !== "0.0" && !atLeast(version, "0.17")
}

/** Runs a docker command against the caller's engine, until it exits or the user interrupts. */
async function withDocker(
  caller: BuildxCaller,
  run: (docker: DockerEnvironment, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const docker = await openDockerEnvironment({ host: caller.engine.host ?? caller.host, tls: caller.tls }, caller.env)
  await interruptible(caller, (signal) => run(docker, signal)).finally(docker.close)
}

/** Runs `docker build`, which uses buildx, with this process's own streams. Returns its exit code. */
export async function runDockerBuild(caller: BuildxCaller, args: ReadonlyArray<string>): Promise<number> {
  let exitCode = 1
  await withDocker(caller, async ({ env }, signal) => {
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
  /** `isEngines`: whether the builder is the engine's own. */
  readonly input: (isEngines: boolean) => string
  readonly env: Environment
  /** Whether buildx draws its progress directly on the terminal. */
  readonly isDrawn: boolean
}

/** Runs `docker buildx`, with its progress on standard output. Throws CliError if it fails, or is not there. */
export const runBuildx = (caller: Caller, { args, input, env, isDrawn }: BuildxCall): Promise<void> =>
  withDocker(caller, (docker, signal) => {
    const child = spawn("docker", ["buildx", ...args], {
      cwd: caller.cwd,
      env: { ...docker.env, ...env, BUILDX_BUILDER: docker.builder },
      stdio: ["pipe", "pipe", isDrawn ? "inherit" : "pipe"],
    })
    signal.addEventListener("abort", () => child.kill("SIGTERM"))
    // Ignore write errors: buildx may exit before it has read all its input.
    child.stdin?.on("error", () => {}).end(input(docker.isEnginesBuilder))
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
      child.on("error", ({ code, message }: NodeJS.ErrnoException) =>
        reject(code === "ENOENT" ? missing : new CliError(`cannot run docker buildx: ${message}`)),
      )
      child.on("close", (code) => {
        end()
        if (code === 0) resolve()
        else
          reject(/^(unknown flag: --file|docker: )/.test(failure[0] ?? "") ? missing : new CliError(failure.join("\n")))
      })
    })
  })
