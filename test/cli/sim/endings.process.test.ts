import { spawn } from "node:child_process"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { connect, createServer } from "node:net"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { until } from "../../support/eventually.ts"
import { reservePorts } from "../../support/ports.ts"
import { main, mustBeBuilt } from "../../support/processes.ts"
import { missingTmux, Tmux } from "../../support/tmux.ts"

const listens = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1")
    socket.on("connect", () => resolve(true)).on("error", () => resolve(false))
    socket.on("connect", () => socket.destroy())
  })

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

describe.skipIf(missingTmux() !== undefined)("a simulation on a screen", () => {
  const terminal = new Tmux()
  beforeAll(async () => {
    mustBeBuilt()
    await terminal.start(80, 24)
  })
  afterAll(() => terminal.stop())

  const moments = [
    ["as soon as its port is open", () => Promise.resolve()],
    ["with its first frame", () => terminal.until((screen) => screen.includes("[1 Cluster]"))],
  ] as const
  const endings = (["SIGINT", "SIGTERM", "SIGHUP"] as const).flatMap((signal) =>
    moments.map(([moment, wait]) => [signal, moment, wait] as const),
  )
  it.each(endings)("is ended by %s %s, and gives the terminal back", async (signal, _, wait) => {
    const port = await reservePorts()
    const file = join(terminal.folder, `pid-${port}`)
    await terminal.type(`clear; sh -c 'echo $$ > ${file}; exec node "${main}" sim --port ${port}'; echo ended ${port}`)
    await until(() => listens(port))
    await wait()
    process.kill(Number(readFileSync(file, "utf8")), signal)
    const screen = await terminal.until((shown) => new RegExp(`^ended ${port}`, "m").test(shown))
    expect(screen).not.toContain("1 Cluster")
  })
})

describe("a simulation without a screen", () => {
  const started = (env: NodeJS.ProcessEnv, command: string) => {
    const shell = spawn("sh", ["-c", command], {
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "inherit"],
    })
    let said = ""
    shell.stdout.on("data", (chunk: Buffer) => {
      said += chunk.toString()
    })
    return { shell, said: () => said }
  }

  it("that npm started exits when npm's shell is killed, although it gets no signal", async () => {
    const { shell, said } = started(
      { npm_lifecycle_event: "npx" },
      `node "${main}" sim --port 0 --no-screen & echo "pid $!"; wait`,
    )
    await until(() => said().includes("DOCKER_HOST"))
    const pid = Number(/pid (\d+)/.exec(said())?.[1])
    shell.kill("SIGTERM")
    await until(() => !isAlive(pid))
  })

  it("ends when nobody reads its lines any more", async () => {
    const { shell, said } = started({}, `node "${main}" sim --port 0 --no-screen --demo | head -n 1`)
    await new Promise((resolve) => shell.on("close", resolve))
    expect(said()).toMatch(/^drydock: a simulated cluster.*\n$/)
  })

  it("takes no other port than the one that was named", async () => {
    const port = await reservePorts()
    const other = createServer().listen(port, "127.0.0.1")
    await once(other, "listening")
    const { shell, said } = started({}, `node "${main}" sim --port ${port} --no-screen 2>&1`)
    const code = await new Promise((resolve) => shell.on("close", resolve))
    other.close()
    expect(said()).toBe(`port ${port} is already in use: choose another --port, or 0 for any free port\n`)
    expect(code).toBe(1)
  })
})
