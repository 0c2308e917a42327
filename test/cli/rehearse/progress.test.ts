import { expect, it, onTestFinished, vi } from "vitest"
import { showProgress } from "../../../cli/rehearse/progress.ts"

it("a long rehearsal shows progress before its first run has ended", () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const err = vi.fn()
  const progress = showProgress({ isTerminal: false, err })
  vi.advanceTimersByTime(10_000)
  progress.update(1, 3)
  vi.advanceTimersByTime(10_000)
  progress.stop()
  vi.advanceTimersByTime(10_000)
  expect(err.mock.calls.flat()).toEqual(["0 of 1 done\n", "1 of 3 done\n"])
})
