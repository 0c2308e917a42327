import { interruptible } from "../../interruptible.ts"
import type { Deployer } from "../events.ts"

/**
 * The uploads that go on while a stack without services is deployed, so that nodes load what has arrived. They run one
 * after the other, which sends a common base once. Call `close` at the end.
 */
export class LateUploads {
  readonly #ended = new AbortController()
  /** Ends the uploads. */
  readonly signal: AbortSignal = this.#ended.signal
  /** Whether their progress is reported. Until the commit, the terminal shows the plan and asks questions. */
  isShown = false
  #last: Promise<void> | undefined
  #failure: unknown
  readonly #onSuccess: Array<() => void> = []
  readonly #cleanUps: Array<() => Promise<void>> = []

  get exist(): boolean {
    return this.#last !== undefined
  }

  readonly add = (upload: () => Promise<void>): void => {
    this.#last = (this.#last ?? Promise.resolve()).then(upload).catch((error: unknown) => {
      this.#failure ??= error
      if (this.isShown) this.#ended.abort()
    })
  }

  onSuccess(report: () => void): void {
    this.#onSuccess.push(report)
  }

  /** Registers what may be removed only after the uploads, since they may have to read an image again. */
  afterwards(cleanUp: () => Promise<void>): void {
    this.#cleanUps.push(cleanUp)
  }

  /** Throws the error of an upload that has failed already. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Waits until a majority of the managers has all images, and shows the progress. */
  async finish(caller: Deployer): Promise<void> {
    if (this.isShown || !this.exist) return
    this.isShown = true
    caller.emit({ type: "upload-started", title: "" })
    await interruptible(caller, async (signal) => {
      signal.addEventListener("abort", () => this.#ended.abort())
      await this.#last
      this.check()
    }).finally(() => caller.emit({ type: "upload-ended", title: "" }))
    for (const report of this.#onSuccess) report()
    await this.close()
  }

  async close(): Promise<void> {
    this.#ended.abort()
    await this.#last
    for (const cleanUp of this.#cleanUps.splice(0)) await cleanUp()
  }
}
