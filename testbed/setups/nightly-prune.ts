import type { HostSetup } from "./setup.ts"

/** `docker system prune` on the engine, as cron runs it. Nights are short here, and so is the usual age of a day. */
export const nightlyPrune: HostSetup = {
  name: "nightly-prune",
  disturb: async ({ engine }) => {
    // The engine may be down.
    await engine?.docker("system", "prune", "--force", "--filter", "until=10s").catch(() => undefined)
  },
}
