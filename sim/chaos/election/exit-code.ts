// Keeps a node's `process.exitCode` from becoming that of the test. Node does not let the property be replaced, so a
// change is undone at the end of the callback that made it.
import { createHook } from "node:async_hooks"

type Owner = { exitWhenIdle(): void } | undefined

let ofTest = process.exitCode

/** Call it before code that may be a node's. */
export function saveExitCode(): void {
  ofTest = process.exitCode
}

/** Call it after that code, with its node. */
export function restoreExitCode(node: Owner): void {
  if (node === undefined || process.exitCode === ofTest) return
  process.exitCode = ofTest
  node.exitWhenIdle()
}

/** Does both around every callback of a promise or a tick. Returns a function that ends that. */
export function watchExitCode(currentNode: () => Owner): () => void {
  saveExitCode()
  const after = (): void => {
    if (process.exitCode !== ofTest) restoreExitCode(currentNode())
  }
  const hook = createHook({ before: saveExitCode, after }).enable()
  return () => void hook.disable()
}
