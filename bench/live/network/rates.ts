import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { promisify } from "node:util"
import { eventually } from "../../../testbed/eventually.ts"
import type { Path } from "../../../testbed/network-paths.ts"

/** Answers every request and closes the connection. */
const webServer = `require("node:http").createServer((_, answer) => {
    answer.setHeader("Connection", "close")
    answer.end("here")
  }).listen(80, "0.0.0.0")`

/** Megabits per second of one TCP connection. `options`: more of iperf3. */
export async function throughput(path: Path, seconds: number, ...options: ReadonlyArray<string>): Promise<number> {
  const client = ["iperf3", "--json", "--time", `${seconds}`, "--port", `${path.iperfPort ?? 5_201}`, ...options]
  const shown = await beside(path, ["iperf3", "--server"], [...client, "--client"])
  const { end }: { readonly end: { readonly sum_received: { readonly bits_per_second: number } } } = JSON.parse(shown)
  return Math.round(end.sum_received.bits_per_second / 1e6)
}

/** HTTP requests per second, each on a connection of its own, sixteen at a time. */
export async function connectionRate(path: Path, seconds: number): Promise<number> {
  const client = ["wrk", "--threads", "1", "--connections", "16", "--duration", `${seconds}s`]
  const shown = await beside(path, [process.execPath, "-e", webServer], client, "http://")
  return Math.round(Number(/Requests\/sec: +([\d.]+)/.exec(shown)?.[1]))
}

/** What a client prints while a server runs. */
async function beside(
  { client, server, address }: Path,
  serverCommand: ReadonlyArray<string>,
  clientCommand: ReadonlyArray<string>,
  scheme = "",
): Promise<string> {
  const served = spawn("nsenter", [`--net=${server}`, ...serverCommand], { stdio: "ignore" })
  const ended = once(served, "exit")
  try {
    const ask = ["nsenter", `--net=${client}`, ...clientCommand, `${scheme}${address}`]
    return await eventually(`${serverCommand[0]} answers`, async () => {
      const { stdout } = await promisify(execFile)(ask[0] ?? "", ask.slice(1))
      // iperf3 succeeds with an error in its JSON.
      if (stdout.includes('"error":')) throw new Error(stdout)
      return stdout
    })
  } finally {
    served.kill()
    await ended
  }
}
