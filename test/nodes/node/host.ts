import { onTestFinished, vi } from "vitest"
import { Random } from "../../../core/random.ts"
import type { Authority, Platform } from "../../../nodes/node/platform.ts"

/** The test moves this host's clock, and answers for the managers. */
export function newHost() {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const obtain = vi.fn<Authority["obtain"]>()
  const renew = vi.fn<Authority["renew"]>()
  const alarm: Platform["alarm"] = (ring) => {
    let timer: NodeJS.Timeout | undefined
    return (at) => {
      clearTimeout(timer)
      if (at !== undefined) timer = setTimeout(ring, at - Date.now())
    }
  }
  const used = { now: () => Date.now(), alarm, random: new Random("slow"), authority: { obtain, renew } }
  return { platform: used as unknown as Platform, obtain, renew }
}
