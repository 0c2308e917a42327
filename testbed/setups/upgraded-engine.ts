import { setTimeout as pause } from "node:timers/promises"
import type { HostSetup } from "./setup.ts"

/** An engine that ends for an upgrade and comes back, again and again. With live-restore its containers run on meanwhile. */
export const upgradedEngine: HostSetup = {
  name: "upgraded-engine",
  engineFlags: ["--live-restore"],
  disturb: async ({ engine }) => {
    if (engine?.pid === undefined) return
    process.kill(engine.pid, "SIGTERM")
    while (engine.pid !== undefined) await pause(50)
    await engine.start()
  },
  every_ms: [10_000, 30_000],
}
