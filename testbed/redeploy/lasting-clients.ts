import { type ChildProcess, spawn } from "node:child_process"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import { eventually } from "../eventually.ts"
import type { LastingReport, LastingTarget } from "./lasting-client.ts"

/** The client as it was built: this module is run from dist/ or by vitest. */
const script = fileURLToPath(
  new URL("../../dist/testbed/redeploy/lasting-client.js", import.meta.url).href.replace("/dist/dist/", "/dist/"),
)

/** Processes with long-lived UDP sockets and WebSockets, and what they reported. */
export class LastingClients {
  /** A sentence for each WebSocket that broke. */
  readonly failures: Array<string> = []
  readonly #processes = new Map<string, ChildProcess>()
  /** The last answer for each client and target; undefined: none since it was last asked for. */
  readonly #answers = new Map<string, string | undefined>()

  /** A client in the network namespace at a path, in place of the one that had this name. */
  start(name: string, namespace: string, targets: ReadonlyArray<LastingTarget>): void {
    if (targets.length === 0) return
    const args = [`--net=${namespace}`, process.execPath, script, JSON.stringify(targets)]
    const started = spawn("nsenter", args, { stdio: ["pipe", "pipe", "inherit"] })
    this.#processes.get(name)?.kill("SIGKILL")
    this.#processes.set(name, started)
    const keys = targets.map(({ protocol, host, port }) => `${protocol} from ${name} to ${host}:${port}`)
    for (const key of keys) this.#answers.set(key, undefined)
    createInterface({ input: started.stdout }).on("line", (line) => {
      const report: LastingReport = JSON.parse(line)
      const key = keys[report.target] ?? ""
      if ("answer" in report) this.#answers.set(key, report.answer)
      else this.failures.push(`${new Date().toISOString()} ${key}: ${report.failure}`)
    })
  }

  /** Waits until every socket has got one more answer that is as expected. */
  async answered(isExpected: (answer: string, key: string) => boolean = () => true): Promise<void> {
    for (const key of this.#answers.keys()) this.#answers.set(key, undefined)
    await eventually("every long-lived client gets an answer", () => {
      const waiting = [...this.#answers].filter(([key, answer]) => answer === undefined || !isExpected(answer, key))
      if (waiting.length > 0) throw new Error(waiting.map(([key, answer]) => `${key}: ${answer ?? "none"}`).join("; "))
    })
  }

  end(): void {
    for (const one of this.#processes.values()) one.kill("SIGKILL")
    this.#answers.clear()
  }
}
