// Keeps a node's `process.exitCode` from becoming that of the test. Node does not let the property be replaced, so a
// change is undone at the end of the callback that made it.
import { createHook } from "node:async_hooks"

type Owner = { exitWhenIdle(): void } | undefined

let ofTest = process.exitCode

/** Remembers the test's exit code. Call it before code that may be a node's. */
export function saveExitCode(): void {
  ofTest = process.exitCode
}

/** Undoes a node's change of the exit code, and lets that node exit when it is idle. Call it after the node's code. */
export function restoreExitCode(node: Owner): void {
  if (node === undefined || process.exitCode === ofTest) return
  process.exitCode = ofTest
  node.exitWhenIdle()
}

/** Saves and restores the exit code around every callback of a promise or a tick. Returns a function that ends that. */
export function watchExitCode(currentNode: () => Owner): () => void {
  saveExitCode()
  const after = (): void => {
    if (process.exitCode !== ofTest) restoreExitCode(currentNode())
  }
  const hook = createHook({ before: saveExitCode, after }).enable()
  return () => void hook.disable()
}
