import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import { bool, duration, one, text } from "../args/flag.ts"
import { command as define, noArgs } from "../command.ts"
import { views } from "../watch/app/views.ts"

const parseFormat = (text: string) =>
  text === "text" || text === "svg" || text === "json"
    ? Result.succeed<"text" | "svg" | "json">(text)
    : Result.fail('must be "text", "json" or "svg"')

const parseView = (text: string) => {
  const view = views.find((name) => name === text)
  return view === undefined ? Result.fail(`must be one of ${views.join(", ")}`) : Result.succeed(view)
}

const parsePort = (text: string) =>
  /^\d+$/.test(text) && Number(text) <= 65_535
    ? Result.succeed(Number(text))
    : Result.fail("must be a port from 0 to 65535")

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    at: duration("Show a simulation or recording at this time after its start"),
    format: one("string", 'Output format with --once ("text", "json", "svg") (default "text")', parseFormat),
    interval: duration("Refresh interval (default 500ms)"),
    view: one("string", `View to show ("${views.join('", "')}")`, parseView),
    once: bool("Print the present state and exit"),
    port: one("int", "Port of the page with --web (default: a free one)", parsePort),
    "read-only": bool("Offer no key that changes anything"),
    replay: text("Replay a session recorded with 'drydock sim --record'"),
    web: bool("Show the cluster or the recording in a web page, and print its address"),
  },
  examples: [
    ["drydock watch", "Show the cluster live, until q is pressed"],
    ["drydock watch --once", "Print the present state"],
    ["drydock watch --once --format json", "The same for a script"],
    ["drydock watch --view raft", "Start with the managers and their logs"],
    ["drydock watch --replay monday.jsonl", "Replay a recorded session; space pauses, < goes back ten seconds"],
    [
      "drydock watch --replay monday.jsonl --once --at 1m30s",
      "Print the state 90 seconds after the start of a session",
    ],
    ["drydock watch --web", "Serve a web page for the cluster on this machine"],
    ["drydock watch --once --view services --format svg", "Save the view as an SVG image"],
  ],
  async run(cli, { flags }) {
    if (flags.at !== undefined && flags.at < 0) throw new CliError("--at must not be negative", 125)
    if (flags.at !== undefined && !flags.once && flags.replay === "" && (flags.format ?? "text") === "text") {
      throw new CliError("--at needs --once or --replay; on the screen, t goes to a time", 125)
    }
    if (flags.port !== undefined && !flags.web) throw new CliError("--port goes with --web", 125)
    if (flags.web && flags["read-only"]) throw new CliError("--read-only is for the terminal, and not for --web", 125)
    if (flags.web) return (await import("../page/watch.ts")).watchInPage(cli, flags.replay, flags.port)
    const { defaultInterval_ms, run } = await import("../watch/command.ts")
    const exitCode = await run(
      {
        host: cli.host,
        others: cli.others ?? [],
        tls: cli.tls,
        once: flags.once,
        isReadOnly: flags["read-only"],
        view: flags.view,
        format: flags.format ?? "text",
        ...(flags.replay !== "" && { replay: flags.replay }),
        ...(flags.at !== undefined && { at_ms: flags.at / 1e6 }),
        interval_ms: flags.interval === undefined ? defaultInterval_ms : flags.interval / 1e6,
      },
      {
        stdout: process.stdout,
        stderr: process.stderr,
        stdin: process.stdin,
        isTTY: cli.isTerminal,
        env: cli.env,
      },
    )
    if (exitCode !== 0) throw new CliError("", exitCode)
  },
})
