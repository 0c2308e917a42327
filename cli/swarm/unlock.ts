import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import type { Cli } from "../cli.ts"
import { command as define, noArgs } from "../command.ts"

export const command = define({
  usage: "",
  arity: noArgs,
  flags: {},
  examples: [["echo SWMKEY-1-... | drydock swarm unlock", "Unlock a restarted manager"]],
  async run(cli) {
    const info = await api.getInfo(cli.engine)
    const state = info.Swarm?.LocalNodeState ?? ""
    if (state === "inactive") throw new CliError("Error: This node is not part of a swarm")
    if (["pending", "active", "error"].includes(state)) throw new CliError("Error: swarm is not locked")
    await cli.engine.post("/swarm/unlock", { body: { UnlockKey: await readHidden(cli, "Enter unlock key: ") } })
  },
})

/** Reads one line from standard input. On a terminal it prompts, and does not echo. */
export async function readHidden(cli: Cli, prompt: string): Promise<string> {
  if (process.stdin.isTTY !== true) return firstLine(await cli.stdin())
  const { createInterface } = await import("node:readline")
  const { Writable } = await import("node:stream")
  const output = new Writable({ write: (_chunk, _encoding, done) => done() })
  const lines = createInterface({ input: process.stdin, output, terminal: true })
  // The prompt is printed only now, when the echo is off.
  cli.out(prompt)
  const key = await new Promise<string>((resolve) => {
    lines.once("line", resolve)
    lines.once("close", () => resolve(""))
  })
  lines.close()
  cli.out("\n")
  return key.trim()
}

const firstLine = (text: Buffer): string => (text.toString("utf8").split("\n")[0] ?? "").trim()
