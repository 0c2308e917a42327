import "../platform/globals.ts"
import type { Job } from "../../rehearsal/job.ts"
import { loadRest } from "../platform/later.ts"
import { threadName } from "../platform/thread.ts"
import { type Notices, Workbench } from "./workbench.ts"

/** From the page: a call of a method of the workbench. */
export interface Call {
  readonly id: number
  readonly method: keyof Workbench
  readonly args: ReadonlyArray<unknown>
}

export type ToPage =
  | { readonly id: number; readonly value?: unknown; readonly error?: string }
  | { readonly kind: keyof Notices; readonly notice: unknown }

const post = (message: ToPage): void => self.postMessage(message)
const workbench = new Workbench((kind, notice) => post({ kind, notice }))

async function answer({ id, method, args }: Call): Promise<void> {
  try {
    post({ id, value: await Reflect.apply(workbench[method], workbench, args) })
  } catch (error) {
    post({ id, error: error instanceof Error ? error.message : String(error) })
  }
}

async function rehearse(job: Job): Promise<void> {
  await loadRest()
  const { execute } = await import("../../rehearsal/job.ts")
  self.postMessage(execute(job))
}

self.onmessage = ({ data }) => void (self.name === threadName ? rehearse(data) : answer(data))
