import { type ChildProcess, spawn } from "node:child_process"
import { readFile } from "node:fs/promises"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import type { ClientOptions, FailedRequest, Requests } from "./client.ts"

/** Where a failed request set out: the node that is answerable for it, and a process in the network namespace that chose the task. */
export interface Origin {
  /** The node whose container asked, or that was asked on a published port. */
  readonly node: string
  /** Of a process there; undefined while none is known. */
  readonly pid: number | undefined
}

export interface Failure extends FailedRequest {
  readonly node: string
  /** The address of the task that the connection led to, as far as the kernel's connection tracking knows. */
  readonly taskAddress?: string
}

/** The client as it was built: this module is run from dist/ or by vitest. */
const script = fileURLToPath(
  new URL("../../dist/testbed/redeploy/client.js", import.meta.url).href.replace("/dist/dist/", "/dist/"),
)

/** Client processes, and what they told. */
export class Clients {
  readonly failures: Array<Failure> = []
  requests = 0
  slowest_ms = 0
  readonly #processes = new Map<string, ChildProcess>()
  readonly #pending = new Set<Promise<void>>()

  /** A client in the network namespace at a path, in place of the one that had this name. */
  start(name: string, namespace: string, options: ClientOptions, originOf: (failed: FailedRequest) => Origin): void {
    const args = [`--net=${namespace}`, process.execPath, script, JSON.stringify(options)]
    const started = spawn("nsenter", args, { stdio: ["ignore", "pipe", "inherit"] })
    this.#processes.get(name)?.kill("SIGKILL")
    this.#processes.set(name, started)
    createInterface({ input: started.stdout }).on("line", (line) => {
      const said: FailedRequest | Requests = JSON.parse(line)
      if ("requests" in said) {
        this.requests += said.requests
        this.slowest_ms = Math.max(this.slowest_ms, said.slowest_ms)
        return
      }
      const noted = this.#note(said, originOf(said)).finally(() => this.#pending.delete(noted))
      this.#pending.add(noted)
    })
  }

  /** From now on requests count. */
  begin(): void {
    this.failures.length = 0
    this.requests = 0
    this.slowest_ms = 0
  }

  async end(): Promise<void> {
    for (const one of this.#processes.values()) one.kill("SIGKILL")
    await Promise.all(this.#pending)
  }

  async #note(failed: FailedRequest, { node, pid }: Origin): Promise<void> {
    const connections = await readFile(`/proc/${pid}/net/nf_conntrack`, "utf8").catch(() => "")
    const taskAddress = new RegExp(`sport=${failed.localPort} dport=\\d+ .*?src=(\\S+)`).exec(connections)?.[1]
    this.failures.push({ ...failed, node, ...(taskAddress !== undefined && { taskAddress }) })
  }
}
