import { existsSync } from "node:fs"
import { browserPath } from "../../bench/browser.ts"

export { startBrowser } from "../../bench/browser.ts"

/** Why no browser can be used here; undefined if one can. On CI it must be available. */
export function missingBrowser(): string | undefined {
  const reason = existsSync(browserPath) ? undefined : `the page needs Chromium (${browserPath}, or $CHROMIUM)`
  if (reason !== undefined && process.env.CI === "true") throw new Error(reason)
  if (reason !== undefined) process.stderr.write(`skipped: ${reason}\n`)
  return reason
}
