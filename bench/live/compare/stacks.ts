import { execFile } from "node:child_process"
import { readFileSync } from "node:fs"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { call } from "../../../testbed/api.ts"
import { eventually } from "../../../testbed/eventually.ts"
import { usualEnv } from "../environment.ts"
import { command, get, type Host, running, type Subject } from "./subject.ts"

export const stacksName = "five services"

const services = ["vote", "result", "worker", "redis", "db"]
const replicas = 2
const tasks = services.length * replicas

/** The pause before each step, and after it. Its CPU time includes the second, so that postponed work counts. */
const rest_ms = { before: 1_000, after: 2_000 }

const composeFile = (revision: number): string => {
  const service = {
    image: "busybox:latest",
    command,
    environment: { REVISION: String(revision) },
    networks: ["back"],
    deploy: { replicas },
  }
  return JSON.stringify({
    version: "3.8",
    services: Object.fromEntries(services.map((name) => [name, service])),
    networks: { back: {} },
  })
}

/**
 * Deploys a stack on a cluster that has run nothing yet. Then it deploys a second one, updates all of its services, and
 * removes it. The times include the docker CLI, which both orchestrators need.
 */
export async function measureStacks(
  subject: Subject,
  hosts: ReadonlyArray<Host>,
  note: (what: string, value: number) => void,
): Promise<void> {
  const [first] = subject.members
  const stack = async (args: ReadonlyArray<string>, input = ""): Promise<void> => {
    const ran = promisify(execFile)("docker", ["-H", `unix://${first?.socketPath}`, "stack", ...args], {
      env: usualEnv,
    })
    ran.child.stdin?.end(input)
    await ran
  }
  const deploy = (name: string, revision: number) =>
    stack(["deploy", "--resolve-image", "never", "-c", "-", name], composeFile(revision))
  const step = async (what: string, act: () => Promise<void>): Promise<void> => {
    const before = othersCpu_ms()
    const began = performance.now()
    await act()
    note(`${stacksName}: ${what}`, performance.now() - began)
    await pause(rest_ms.after)
    note(`${stacksName}: ${what}, CPU time`, othersCpu_ms() - before)
  }

  await pause(rest_ms.before)
  await step("on fresh hosts", async () => {
    await deploy("first", 1)
    await running(subject, tasks)
  })
  await step("a second stack", async () => {
    await deploy("second", 1)
    await running(subject, 2 * tasks)
  })
  await step("its rolling update", async () => {
    await deploy("second", 2)
    const completed = async () => JSON.stringify(await get(first, "/services")).split('"State":"completed"').length - 1
    await eventually("the updates are complete", async () => (await completed()) === services.length, { every_ms: 200 })
  })
  await step("its removal", async () => {
    await stack(["rm", "second"])
    for (const host of hosts)
      await eventually("its containers are gone", () => lacks(host, "second"), { every_ms: 100 })
  })
}

/**
 * The CPU time of the whole machine, without this process. The process tree would miss containers, their shims, the
 * kernel's threads and programs that run in the background.
 */
function othersCpu_ms(): number {
  const [, ...ticks] = readFileSync("/proc/stat", "utf8").split(/\s+/, 8).map(Number)
  const [user = 0, nice = 0, system = 0, _idle, _waiting, interrupts = 0, softInterrupts = 0] = ticks
  const own = process.cpuUsage()
  return (user + nice + system + interrupts + softInterrupts) * 10 - (own.user + own.system) / 1_000
}

/** Whether a host has no container of this stack. */
async function lacks({ dockerd }: Host, stack: string): Promise<boolean> {
  const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.stack.namespace=${stack}`] }))
  const { body } = await call(dockerd.socketPath, "GET", `/containers/json?all=1&filters=${filters}`)
  return Array.isArray(body) && body.length === 0
}
