import { runInThisContext } from "node:vm"
import { currentZone } from "../../async/zone.ts"
import { NodeProcess, wrapInNodes } from "./process.ts"

let isInstalled = false

/**
 * Gives a node its own unhandled rejections and uncaught errors. A listener would not do: the test runner's own listener
 * would still end the test. Errors of other code are passed on.
 */
export function catchNodeErrors(): void {
  if (isInstalled) return
  isInstalled = true
  // Node leaves a microtask's context before it reports its error.
  wrapInNodes(globalThis, "queueMicrotask", ({ node }, act: () => void) => {
    void Promise.resolve().then(() => node.attempt(act))
  })
  // A process has only one such callback, so it would swallow the errors of all nodes and of the test.
  wrapInNodes(process, "setUncaughtExceptionCaptureCallback", ({ node }) => {
    node.world.notSimulated("process.setUncaughtExceptionCaptureCallback", 'listen for "uncaughtException" instead')
  })
  // jest gives tests a copy of `process`, on which Node emits nothing.
  const realProcess: NodeJS.Process = runInThisContext("process")
  const emit = realProcess.emit as (...args: Array<unknown>) => boolean
  Reflect.set(realProcess, "emit", function (this: unknown, name: unknown, ...args: Array<unknown>): boolean {
    const isError = name === "unhandledRejection" || name === "uncaughtException"
    const clock = isError ? currentZone()?.clock : undefined
    if (!(clock instanceof NodeProcess)) return emit.call(this, name, ...args)
    if (name === "unhandledRejection") clock.rejected(args[0], args[1])
    else clock.threw(args[0])
    // After an error in a tick, Node puts off the remaining ticks. They are not to be taken for events from outside.
    clock.jobs.set(-1, { type: "ticks", isOver: () => true })
    return true
  })
}
