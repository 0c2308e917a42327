import { type ChildProcess, spawn } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import { main } from "../node-process.ts"

export const serverPort = 80

/** One request and its answer. */
export interface Exchange {
  readonly protocol: "tcp" | "udp"
  readonly up_bytes: number
  readonly down_bytes: number
  readonly host: string
  readonly port: number
  readonly timeout_ms: number
}

/** `forget`: the MTUs that the kernel has learnt, which would hide a fault. */
export type Order = { readonly type: "serve" } | { readonly type: "forget" } | ({ readonly type: "send" } & Exchange)

/** A process that sends and answers requests in a network namespace. */
export class Peer {
  readonly #process: ChildProcess

  /** `namespace`: a file, as nsenter takes it. */
  constructor(namespace: string) {
    const program = join(main, "../../testbed/traffic/peer-main.js")
    this.#process = spawn("nsenter", [`--net=${namespace}`, process.execPath, program], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    })
  }

  /** One at a time. */
  async perform(order: Order): Promise<void> {
    this.#process.send(order)
    const [{ error }] = await once(this.#process, "message")
    if (error !== undefined) throw new Error(error)
  }

  end(): void {
    this.#process.kill()
  }
}
