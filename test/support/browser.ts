import { existsSync } from "node:fs"
import { browserPath } from "../../testbed/browser.ts"

export { startBrowser } from "../../testbed/browser.ts"

/** Why no browser can be used here; undefined if one can. On CI it must be available. */
export function missingBrowser(): string | undefined {
  const reason = existsSync(browserPath) ? undefined : `the page needs Chromium (${browserPath}, or $CHROMIUM)`
  if (reason !== undefined && process.env.CI === "true") throw new Error(reason)
  if (reason !== undefined) process.stderr.write(`skipped: ${reason}\n`)
  return reason
}
