import { get } from "node:http"

/*
 * A program: asks URLs in turn, twenty times a second, each on a new connection and never twice. For each line on its input it prints what has happened
 * since the one before.
 */

export interface LoadReport {
  asked: number
  lost: number
  /** From a lost request to the next that was answered. */
  longestGap_ms: number
}

const urls = process.argv.slice(2)
let report: LoadReport = { asked: 0, lost: 0, longestGap_ms: 0 }
let lostSince: number | undefined

const isAnswered = (url: string): Promise<boolean> =>
  new Promise((resolve) => {
    get(url, { agent: false, signal: AbortSignal.timeout(10_000) }, (response) => {
      response.resume().on("close", () => resolve(response.complete && response.statusCode === 200))
    }).on("error", () => resolve(false))
  })

setInterval(async () => {
  const begun = performance.now()
  if (!(await isAnswered(urls[report.asked++ % urls.length] ?? ""))) {
    report.lost++
    lostSince ??= performance.now()
  } else if (lostSince !== undefined && begun > lostSince) {
    report.longestGap_ms = Math.max(report.longestGap_ms, begun - lostSince)
    lostSince = undefined
  }
}, 50)

process.stdin.on("end", () => process.exit())
process.stdin.on("data", () => {
  process.stdout.write(`${JSON.stringify(report)}\n`)
  report = { asked: 0, lost: 0, longestGap_ms: 0 }
})
