import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process"
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync } from "node:fs"
import { request } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { threadId } from "node:worker_threads"
import { atExit, killAllIn, removeWithMounts } from "./clean-up.ts"
import { importImages, makeRootfs } from "./images.ts"
import type { Machine } from "./lan.ts"
import { watchDaemon } from "./watchdog.ts"

const start_ms_max = 300_000
const stop_ms_max = 120_000
const busybox = "/bin/busybox"

/** A real engine in its own network namespace, with a few images based on busybox. */
export interface Dockerd {
  readonly socketPath: string
  /** A folder for the test's use, gone with the engine. */
  readonly folder: string
  readonly namespace: string
  /** Of dockerd; undefined while it does not run. */
  readonly pid: number | undefined
  /** The docker CLI; what it prints, without the last line end. */
  docker(...args: ReadonlyArray<string>): Promise<string>
  /** A command in the engine's network namespace. */
  inNamespace(command: string, ...args: ReadonlyArray<string>): Promise<string>
  /** Ends the engine as a crash does: its containers go with it. */
  kill(): Promise<void>
  /** Ends the engine as a shutdown does. It can be started again. */
  terminate(): Promise<void>
  /** Starts it again, if it does not run. */
  start(): Promise<void>
  stop(): Promise<void>
}

/** Why no engine can be started here; undefined if one can. On CI it must be possible. */
export function missingDockerd(): string | undefined {
  const reason = missing()
  if (reason !== undefined && process.env.CI === "true") throw new Error(reason)
  if (reason !== undefined) process.stderr.write(`skipped: ${reason}\n`)
  else process.stderr.write(`real engines: ${spawnSync("dockerd", ["--version"], { encoding: "utf8" }).stdout}`)
  return reason
}

function missing(): string | undefined {
  if (process.getuid?.() !== 0) return "a real engine needs root"
  const found = (command: string) => spawnSync("sh", ["-c", `command -v ${command}`]).status === 0
  const missing = ["dockerd", "docker", "ip", "nsenter", busybox].filter((command) => !found(command))
  return missing.length === 0 ? undefined : `a real engine needs ${missing.join(", ")}`
}

let engines = 0

export interface DockerdOptions {
  /** Where it runs; a place of its own without neighbours when not given. */
  readonly machine?: Machine
  readonly hostname?: string
  /** More options of dockerd. */
  readonly flags?: ReadonlyArray<string>
  /** A command that replaces itself by dockerd. */
  readonly wrapper?: ReadonlyArray<string>
}

export async function startDockerd({
  machine,
  hostname = "engine",
  flags = [],
  wrapper = [],
}: DockerdOptions = {}): Promise<Dockerd> {
  const folder = mkdtempSync(join(tmpdir(), "drydock-engine-"))
  const namespace = machine?.namespace ?? `dde${process.pid}t${threadId}n${++engines}`
  const socketPath = join(folder, "docker.sock")
  const run = promisify(execFile)
  const output = async (command: string, args: ReadonlyArray<string>) =>
    (await run(command, args, { env: { ...process.env, DOCKER_HOST: `unix://${socketPath}` } })).stdout.trimEnd()
  let process_: ChildProcess | undefined
  let over = false
  const remove = (): void => {
    process_?.kill("SIGKILL")
    // After a crash its shims may be left.
    killAllIn(namespace)
    if (!machine) spawnSync("ip", ["netns", "del", namespace])
    removeWithMounts(folder)
  }
  const cancelRemoval = atExit(remove)
  const engine: Dockerd = {
    socketPath,
    folder,
    namespace,
    get pid() {
      return process_?.exitCode === null && process_.signalCode === null ? process_.pid : undefined
    },
    docker: (...args) => output("docker", args),
    inNamespace: (command, ...args) => output("nsenter", [`--net=/run/netns/${namespace}`, command, ...args]),
    kill: () => end(process_, "SIGKILL"),
    terminate: () => end(process_, "SIGTERM"),
    start: async () => {
      if (over) throw new Error("the engine was stopped for good")
      if (process_?.exitCode === null && process_.signalCode === null) return
      process_ = launch({ folder, namespace, socketPath, hostname, flags, wrapper })
      await answering(process_, folder, socketPath)
    },
    stop: async () => {
      over = true
      const ids = await engine.docker("ps", "-aq").catch(() => "")
      if (ids !== "") await engine.docker("rm", "-f", "-v", ...ids.split("\n")).catch(() => undefined)
      await end(process_, "SIGTERM")
      remove()
      cancelRemoval()
    },
  }
  try {
    if (!machine) {
      await output("ip", ["netns", "add", namespace])
      await output("ip", ["-n", namespace, "link", "set", "lo", "up"])
    }
    await engine.inNamespace("sysctl", "-qw", "net.ipv4.ip_forward=1")
    await engine.start()
    mkdirSync(join(folder, "image"))
    await importImages(`unix://${socketPath}`, makeRootfs(join(folder, "image"), busybox))
    return engine
  } catch (error) {
    await engine.stop()
    throw error
  }
}

interface Launch {
  readonly folder: string
  readonly namespace: string
  readonly socketPath: string
  readonly hostname: string
  readonly flags: ReadonlyArray<string>
  readonly wrapper: ReadonlyArray<string>
}

function launch({ folder, namespace, socketPath, hostname, flags, wrapper }: Launch): ChildProcess {
  const options = `--data-root ${folder}/data --exec-root ${folder}/exec --pidfile ${folder}/pid -H unix://${socketPath}`
  const log = openSync(join(folder, "log"), "a")
  // Each of these replaces itself by the next, so that the process is dockerd in the end.
  // After a crash a process ID on file may be another's, or a dead one's.
  const script = `rm -f ${folder}/pid ${folder}/exec/containerd/containerd.pid; hostname ${hostname}; exec ${wrapper.join(" ")} dockerd ${options} "$@"`
  const started = spawn(
    "nsenter",
    [`--net=/run/netns/${namespace}`, "unshare", "--uts", "sh", "-c", script, "sh", ...flags],
    {
      stdio: ["ignore", log, log],
      detached: true,
    },
  )
  closeSync(log)
  watchDaemon(`the engine of ${hostname}`, started, join(folder, "log"))
  return started
}

async function answering(started: ChildProcess, folder: string, socketPath: string): Promise<void> {
  const deadline = Date.now() + start_ms_max
  while (!(await answers(socketPath))) {
    if (Date.now() > deadline || started.exitCode !== null)
      throw new Error(`dockerd does not answer:\n${readFileSync(join(folder, "log"), "utf8").slice(-2_000)}`)
    await pause(100)
  }
}

const answers = (socketPath: string): Promise<boolean> =>
  new Promise((resolve) => {
    const asked = request({ socketPath, path: "/_ping" }, (response) => {
      response.resume()
      resolve(response.statusCode === 200)
    })
    asked.on("error", () => resolve(false))
    asked.end()
  })

async function end(started: ChildProcess | undefined, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
  if (started === undefined || started.exitCode !== null || started.signalCode !== null) return
  const over = new Promise((resolve) => started.once("exit", resolve))
  started.kill(signal)
  const late = setTimeout(() => started.kill("SIGKILL"), stop_ms_max)
  await over
  clearTimeout(late)
}
