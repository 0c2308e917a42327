// A whole real rehearsal of examples/guestbook, and where its time goes. --with remember.yaml adds that file.

import { join } from "node:path"
import type { RealOutcome } from "../../cli/rehearse/real/report.ts"
import { prepareGuestbook } from "../../testbed/guestbook.ts"
import { startLaptop } from "../../testbed/laptop.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

interface Report {
  readonly outcomes: ReadonlyArray<RealOutcome>
  readonly waits_ms: Readonly<Record<string, number>>
}

const options = readOptions(process.argv.slice(2), { with: "" })
const print = (what: string, ms: number): void => console.log(`${(ms / 1_000).toFixed(0).padStart(5)} s  ${what}`)

const laptop = await startLaptop()
try {
  const folder = await prepareGuestbook(laptop)
  const files = ["compose.yaml", options.with].flatMap((name) => (name ? ["-f", join(folder, name)] : []))
  const begun = performance.now()
  const { child, done, stderr } = laptop.drydock(["rehearse", "--real", "--json", "--engine", laptop.host, ...files])
  let image_ms = 0
  child.stderr?.on("data", (text: string) => {
    process.stderr.write(text)
    if (stderr().includes("Starting 3 nodes")) image_ms ||= performance.now() - begun
  })
  const { code, stdout } = await Promise.race([done, interrupted()]).finally(() => child.kill())
  if (code !== 0) throw new Error(`the rehearsal has failed:\n${stdout}`)

  const { outcomes, waits_ms }: Report = JSON.parse(stdout)
  print("the image of the nodes, which is built once", image_ms)
  print("the rehearsal without that", performance.now() - begun - image_ms)
  console.log("\nScenarios:")
  for (const { title, lasted_ms, skipped } of outcomes) print(skipped ? `${title} (not run)` : title, lasted_ms)
  console.log("\nWaiting for:")
  for (const [what, ms] of Object.entries(waits_ms).sort(([, a], [, b]) => b - a)) print(what, ms)
} finally {
  await laptop.stop()
}
