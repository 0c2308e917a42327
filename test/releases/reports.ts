import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { eventually } from "../support/eventually.ts"
import type { Names } from "./offered.ts"

type Reports = Readonly<Record<string, unknown>>

const inputs = fileURLToPath(new URL("inputs", import.meta.url))

/** The fields of each JSON report that a built release gives for the same inputs. */
export async function reportFields(main: string): Promise<Names> {
  const reports = { ...(await rehearsalReports(main)), ...(await clusterReports(main)) }
  return Object.fromEntries(
    Object.entries(reports)
      .filter(([, report]) => report !== undefined)
      .map(([name, report]) => [name, [...new Set(fieldsOf(report, ""))].sort()]),
  )
}

/** Objects whose keys are data, such as names of nodes. */
const maps = /\.(placed|update|Labels|Options)$/

/** Paths with the type of their values: ".findings[].harm_ms: number". */
function fieldsOf(value: unknown, path: string): ReadonlyArray<string> {
  // Which messages are in flight depends on the moment.
  if (value === null || path === ".messages" || path === ".said") return []
  // Which scenarios show a finding may change. The report's own list of outcomes has the steps of all.
  if (path === ".findings[].outcomes[].scenario.steps") return [`${path}: list`]
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, `${path}[]`))
  if (typeof value !== "object") return [`${path}: ${typeof value}`]
  return Object.entries(value).flatMap(([key, member]) => fieldsOf(member, `${path}.${maps.test(path) ? "*" : key}`))
}

/** Exit code 1 is usual here: the inputs have problems. */
function printedJson(main: string, args: ReadonlyArray<string>): Promise<unknown> {
  // Nothing listens at this proxy, so no registry is reached.
  const env = { PATH: process.env.PATH, HTTPS_PROXY: "http://127.0.0.1:1" }
  return new Promise((resolve) => {
    execFile(process.execPath, [main, ...args], { cwd: inputs, env, maxBuffer: 2 ** 26 }, (_, stdout) =>
      resolve(/^[[{]/.test(stdout) ? JSON.parse(stdout) : undefined),
    )
  })
}

async function rehearsalReports(main: string): Promise<Reports> {
  const folder = mkdtempSync(join(tmpdir(), "drydock-reports-"))
  const sarif = join(folder, "report.sarif")
  const small = ["--managers", "1", "--workers", "2"]
  try {
    const stack = await printedJson(main, ["rehearse", "--json", ...small, "--sarif", sarif, "stack.yml"])
    return {
      "rehearse --json, of a stack": stack,
      "rehearse --json, of tests": await printedJson(main, ["rehearse", "--json", ...small, "tests.yml"]),
      "rehearse --json, of a project": await printedJson(main, ["rehearse", "--json", "compose.yaml"]),
      "rehearse --sarif": existsSync(sarif) ? JSON.parse(readFileSync(sarif, "utf8")) : undefined,
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const service = (Name: string, Replicas: number, MemoryBytes: number) => ({
  Name,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: {
    ContainerSpec: { Image: "nginx:1.28", Mounts: [{ Type: "volume", Source: Name, Target: "/data" }] },
    Resources: { Reservations: { MemoryBytes } },
  },
  EndpointSpec: { Ports: [{ TargetPort: 80 }] },
})

/** What a simulated cluster answers at Drydock's own routes. */
async function clusterReports(main: string): Promise<Reports> {
  const args = ["sim", "--port", "0", "--seed", "1", "--managers", "3", "--workers", "0", "--speed", "5", "--no-screen"]
  const child = spawn(process.execPath, [main, ...args], { stdio: ["ignore", "pipe", "inherit"] })
  const exited = once(child, "exit")
  let output = ""
  child.stdout.on("data", (chunk) => {
    output += chunk
  })
  try {
    const address = await eventually("it serves", () => /DOCKER_HOST=tcp:\/\/([\d.:]+)\s/.exec(output)?.[1] ?? false)
    const ask = async (method: string, path: string, body?: unknown): Promise<unknown> => {
      const headers = { "Content-Type": "application/json" }
      const response = await fetch(`http://${address}${path}`, { method, headers, body: JSON.stringify(body) ?? null })
      const text = await response.text()
      if (!response.ok && response.status !== 404) throw new Error(`${method} ${path}: ${text}`)
      return response.ok && text !== "" ? JSON.parse(text) : undefined
    }
    await ask("POST", "/services/create", service("web", 3, 2 ** 24))
    await ask("POST", "/services/create", service("large", 1, 2 ** 40))
    await eventually("web runs", async () => {
      return JSON.stringify(await ask("GET", "/tasks")).match(/"State":"running"/g)?.length === 3
    })
    const explain = (name: string) => printedJson(main, ["-H", `tcp://${address}`, "explain", "--json", name])
    const Changes = [{ Method: "POST", Path: "/services/create", Body: service("more", 1, 2 ** 24) }]
    const reports = {
      "explain --json": [await explain("web"), await explain("large")],
      "why --json": await printedJson(main, ["-H", `tcp://${address}`, "why", "--json", "web"]),
      "history --json": await printedJson(main, ["-H", `tcp://${address}`, "history", "--json"]),
      "GET /drydock/status": await ask("GET", "/drydock/status"),
      "GET /drydock/machines": await ask("GET", "/drydock/machines"),
      "GET /drydock/time": await ask("GET", "/drydock/time"),
      "GET /drydock/capacity": await ask("GET", "/drydock/capacity?service=web"),
      "POST /drydock/plan": await ask("POST", "/drydock/plan", { Changes }),
      "POST /drydock/machines": await ask("POST", "/drydock/machines", { Name: "spare" }),
    }
    return { ...reports, "POST /drydock/rebalance": await ask("POST", "/drydock/rebalance?dryRun=1") }
  } finally {
    child.kill("SIGTERM")
    await exited
  }
}
