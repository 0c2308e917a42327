import type { Notices, Workbench } from "./workbench.ts"
import type { Call, ToPage } from "./worker.ts"

/** The page's end of a workbench, which runs in a thread of its own. */
export class WorkbenchClient {
  readonly #worker = new Worker(new URL("./worker.ts", import.meta.url), { type: "module" })
  readonly #waiting = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>()
  readonly #notices = new EventTarget()
  #calls = 0

  constructor() {
    this.#worker.onmessage = ({ data }: MessageEvent<ToPage>) => {
      if ("kind" in data) return this.#notices.dispatchEvent(new CustomEvent(data.kind, { detail: data.notice }))
      if (data.error === undefined) this.#waiting.get(data.id)?.resolve(data.value)
      else this.#waiting.get(data.id)?.reject(new Error(data.error))
      return this.#waiting.delete(data.id)
    }
    this.#worker.onerror = ({ message = "the simulation could not be loaded" }) => {
      for (const { reject } of this.#waiting.values()) reject(new Error(message))
    }
  }

  call<M extends keyof Workbench>(
    method: M,
    ...args: Parameters<Workbench[M]>
  ): Promise<Awaited<ReturnType<Workbench[M]>>> {
    const id = ++this.#calls
    this.#worker.postMessage({ id, method, args } satisfies Call)
    return new Promise((resolve, reject) => this.#waiting.set(id, { resolve, reject }))
  }

  /** Calls back until the returned function is called. */
  on<K extends keyof Notices>(kind: K, hear: (notice: Notices[K]) => void): () => void {
    const listener = (event: Event) => hear((event as CustomEvent<Notices[K]>).detail)
    this.#notices.addEventListener(kind, listener)
    return () => this.#notices.removeEventListener(kind, listener)
  }

  end(): void {
    this.#worker.terminate()
  }
}
