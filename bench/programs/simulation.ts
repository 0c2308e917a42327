import { execFile, spawn } from "node:child_process"
import { createReadStream } from "node:fs"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import { exitWhenInterrupted } from "../live/interrupted.ts"

export interface Simulation {
  readonly pid: number
  /** "http://127.0.0.1:40001" */
  readonly url: string
  /** Runs Docker's CLI against it. `input`: a file that it reads. */
  docker(
    args: ReadonlyArray<string>,
    cwd?: string,
    input?: string,
  ): Promise<{ readonly ok: boolean; readonly output: string }>
  stop(): void
}

/** `drydock sim` with one host, in a process of its own. */
export async function startSimulation(): Promise<Simulation> {
  const main = fileURLToPath(new URL("../../cli/main.js", import.meta.url))
  const args = "sim --managers 0 --workers 1 --port 0 --seed bench --no-screen".split(" ")
  const child = spawn(process.execPath, [main, ...args], { stdio: ["ignore", "pipe", "inherit"] })
  exitWhenInterrupted()
  process.on("exit", () => child.kill())
  child.on("exit", (code, signal) => {
    if (!child.killed) throw new Error(`the simulation has died (${signal ?? `exit code ${code}`})`)
  })

  const address = await new Promise<string>((resolve) => {
    createInterface(child.stdout).on("line", (line) => /127\.0\.0\.1:\d+/.exec(line)?.map(resolve))
  })
  return {
    pid: child.pid ?? 0,
    url: `http://${address}`,
    docker: (words, cwd, input) =>
      new Promise((resolve) => {
        const env = { ...process.env, DOCKER_HOST: `tcp://${address}` }
        const { stdin } = execFile("docker", words, { env, cwd, timeout: 240_000 }, (error, out, err) =>
          resolve({ ok: !error, output: out + err }),
        )
        if (input && stdin) createReadStream(input).pipe(stdin)
      }),
    stop: () => child.kill(),
  }
}
