import { Worker } from "node:worker_threads"
import { errorOf, type Operation, type Reply, type Requests, type Results } from "./protocol.ts"

/** The compiled `main.ts`. */
export const storageProgram = new URL("./main.js", import.meta.url)

/** The thread makes little garbage, and V8's default would keep tens of megabytes for it. */
const youngGeneration_MB = 3

interface Caller {
  readonly resolve: (result: Results[Operation]) => void
  readonly reject: (error: unknown) => void
}

/** The daemon's side of the thread that owns a manager's database. */
export class StorageThread {
  readonly #worker: Worker
  readonly #exited: Promise<void>
  readonly #callers = new Map<number, Caller>()
  #lastId = 0

  /** `crashed` is called if the thread ends with an error. It then answers no more calls. */
  constructor(program: URL, crashed: (error: unknown) => void) {
    this.#worker = new Worker(program, { resourceLimits: { maxYoungGenerationSizeMb: youngGeneration_MB } })
    this.#exited = new Promise((resolve) => this.#worker.once("exit", () => resolve()))
    this.#worker.on("error", crashed)
    this.#worker.on("message", (reply: Reply) => {
      const caller = this.#callers.get(reply.id)
      this.#callers.delete(reply.id)
      if ("failure" in reply) caller?.reject(errorOf(reply.failure))
      else caller?.resolve(reply.result)
    })
  }

  /** Calls the thread. Calls start in the order in which they are made. */
  call<Op extends Operation>(op: Op, request: Requests[Op]): Promise<Results[Op]> {
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId
      // The reply with this ID has the result of this operation.
      this.#callers.set(id, { resolve: (result) => resolve(result as Results[Op]), reject })
      this.#worker.postMessage({ id, op, request })
    })
  }

  /** Resolves when the database is closed. Calls in progress are never answered, and may take effect or not. */
  close(): Promise<void> {
    this.#callers.clear()
    this.#worker.postMessage("close")
    return this.#exited
  }
}
