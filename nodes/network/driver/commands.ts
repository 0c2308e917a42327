import { execFile } from "node:child_process"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"

/** A command of the host's network tools that failed, with what it said. */
export class HostNetworkError extends Data.TaggedError("HostNetworkError")<{
  readonly command: string
  readonly message: string
}> {}

const output_bytes_max = 64 * 1024 * 1024

export interface CommandPlace {
  readonly input?: string
  /** A process in whose network namespace it runs. */
  readonly pid?: number
  /** The file of the network namespace that it runs in. */
  readonly namespace?: string
}

/** Runs a program. Succeeds with what it printed. */
export const hostCommand = (
  program: "ip" | "bridge" | "nft" | "iptables" | "conntrack" | "tee" | "sh",
  args: ReadonlyArray<string>,
  { input = "", pid, namespace = pid === undefined ? undefined : `/proc/${pid}/ns/net` }: CommandPlace = {},
): Effect.Effect<string, HostNetworkError> =>
  Effect.callback((resume) => {
    const [file, words] =
      namespace === undefined ? [program, args] : ["nsenter", [`--net=${namespace}`, program, ...args]]
    const child = execFile(file, words, { maxBuffer: output_bytes_max }, (error, stdout, stderr) => {
      const command = `${program} ${args.join(" ")}`
      if (error) resume(Effect.fail(new HostNetworkError({ command, message: stderr.trim() || error.message })))
      else resume(Effect.succeed(stdout))
    })
    child.stdin?.on("error", () => undefined)
    child.stdin?.end(input)
    return Effect.sync(() => child.kill())
  })

/** Replaces nftables rules in one transaction: all or nothing. */
export const applyRules = (rules: string, pid?: number): Effect.Effect<void, HostNetworkError> =>
  hostCommand("nft", ["-f", "-"], { input: rules, ...(pid !== undefined && { pid }) }).pipe(Effect.asVoid)

/** For each process, sixteen at a time; prints those for which it failed. */
const inEach = `rules=$(cat); for pid; do
  { printf '%s\\n' "$rules" | nsenter "--net=/proc/$pid/ns/net" nft -f - || echo "$pid"; } 2>/dev/null &
  n=$((n + 1)); [ $((n % 16)) -gt 0 ] || wait
done; wait`

/**
 * The same rules in the network namespaces of many processes. This process starts one command for all: each takes longer the larger it is. Succeeds
 * with the processes for which they failed.
 */
export const applyRulesIn = (rules: string, pids: ReadonlyArray<number>): Effect.Effect<ReadonlySet<number>> =>
  hostCommand("sh", ["-c", inEach, "sh", ...pids.map(String)], { input: rules }).pipe(
    Effect.map((failed) => new Set(failed.split("\n").filter(Boolean).map(Number))),
    Effect.orElseSucceed(() => new Set(pids)),
  )
