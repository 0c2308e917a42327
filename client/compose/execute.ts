import type { Operation, PlannedOperation } from "../../compose/engine/operation.ts"
import { taggedImage } from "../../core/image-name.ts"
import type { Caller } from "../caller.ts"
import type { OpenProject } from "./open.ts"
import { type PerformOptions, perform } from "./perform.ts"

interface Words {
  readonly noun: string
  readonly doing?: string
  readonly done?: string
}

/**
 * The progress messages of each operation, while it runs and when it is done. `wait` and `pre_start` report their own
 * progress, and `replace volume` reports none.
 */
const words: Readonly<Record<Operation["op"], Words>> = {
  "create network": { noun: "Network", doing: "Creating", done: "Created" },
  "create volume": { noun: "Volume", doing: "Creating", done: "Created" },
  "create container": { noun: "Container", doing: "Creating", done: "Created" },
  keep: { noun: "Container", done: "Running" },
  restart: { noun: "Container", doing: "Restarting", done: "Started" },
  start: { noun: "Container", doing: "Starting", done: "Started" },
  stop: { noun: "Container", doing: "Stopping", done: "Stopped" },
  remove: { noun: "Container", doing: "Removing", done: "Removed" },
  wait: { noun: "" },
  pre_start: { noun: "" },
  "remove network": { noun: "Network", doing: "Removing", done: "Removed" },
  "replace network": { noun: "Network", done: "Removed" },
  "replace volume": { noun: "Volume" },
  "remove volume": { noun: "Volume", doing: "Removing", done: "Removed" },
  "remove image": { noun: "Image", doing: "Removing", done: "Removed" },
}

const wordsOf = (operation: Operation): Words =>
  operation.op === "create container" && operation.replaces !== undefined
    ? { noun: "Container", doing: "Recreate", done: "Recreated" }
    : words[operation.op]

/** Runs at most `count` of the given jobs at a time. */
export function limiter(count = Number.POSITIVE_INFINITY): <A>(job: () => Promise<A>) => Promise<A> {
  const waiting: Array<() => void> = []
  let free = count
  return async (job) => {
    if (free === 0) await new Promise<void>((resolve) => waiting.push(resolve))
    else free--
    try {
      return await job()
    } finally {
      const next = waiting.shift()
      if (next) next()
      else free++
    }
  }
}

/**
 * Carries out a plan, running independent operations at the same time. The first error or the signal ends all waits,
 * and no further operation begins. That error is thrown.
 */
export async function execute(
  caller: Caller,
  opened: OpenProject,
  plan: ReadonlyArray<PlannedOperation>,
  options: PerformOptions = {},
): Promise<void> {
  const { tell, isDry, parallel } = opened.progress
  const limited = limiter(parallel)
  const failed = new AbortController()
  const signal = options.signal ? AbortSignal.any([options.signal, failed.signal]) : failed.signal
  const carryOut = async (operation: Operation): Promise<void> => {
    if (signal.aborted) return
    const { noun, doing, done } = wordsOf(operation)
    const name = "name" in operation ? operation.name : ""
    const id = `${noun} ${operation.op === "remove image" ? taggedImage(name) : name}`
    if (doing) tell({ id, status: doing })
    try {
      const outcome = isDry ? undefined : await perform(caller, opened, operation, { ...options, signal })
      if (done) tell({ id, status: outcome ?? done, end: outcome === undefined ? "done" : "warned" })
    } catch (error) {
      failed.abort(error)
    }
  }
  const running = new Map<string, Promise<void>>()
  for (const { key, operation, needs } of plan) {
    // A wait does not count against the limit, because it may last until another operation has run.
    const begin = () => (operation.op === "wait" ? carryOut(operation) : limited(() => carryOut(operation)))
    running.set(key, Promise.all(needs.map((other) => running.get(other))).then(begin))
  }
  await opened.progress.during(Promise.all(running.values()))
  if (failed.signal.aborted) throw failed.signal.reason
}
