// Repeats a benchmark that takes one sample in a run: node in-rounds.js PROGRAM [--rounds 3] [ITS OPTIONS]
import { spawn } from "node:child_process"
import { once } from "node:events"
import { readOptions } from "./live/options.ts"
import { mergeReports } from "./merged-reports.ts"
import { repeat } from "./samples.ts"

const args = process.argv.slice(2)
const flag = args.indexOf("--rounds")
const { rounds } = readOptions(flag < 0 ? [] : args.splice(flag, 2), { rounds: 3 })

// Ctrl-C reaches the benchmark too, which cleans up and fails.
process.on("SIGINT", () => {})

async function runOnce(): Promise<string> {
  const child = spawn(process.execPath, [...process.execArgv, ...args], { stdio: ["inherit", "pipe", "inherit"] })
  const stop = (): boolean => child.kill("SIGTERM")
  process.on("SIGTERM", stop)
  let report = ""
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    report += text
    process.stdout.write(text)
  })

  const [code] = await once(child, "close")
  process.off("SIGTERM", stop)
  if (code !== 0) process.exit(code ?? 1)
  return report
}

const reports = await repeat(rounds, runOnce)
console.log(
  rounds === 1 ? "\nThis is one sample." : `\nMedians and ranges of ${rounds} runs:\n${mergeReports(reports)}`,
)
