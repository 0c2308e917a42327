import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import { applyInSession } from "../host/nft-sessions.ts"
import { runProgram } from "../host/shells.ts"

/** A command of the host's network tools that failed, with its error message. */
export class HostNetworkError extends Data.TaggedError("HostNetworkError")<{
  readonly command: string
  readonly message: string
}> {}

export interface CommandPlace {
  readonly input?: string
  /** The ID of a process in whose network namespace the command runs. */
  readonly pid?: number
  /** The file of the network namespace that the command runs in. Default: that of `pid`. */
  readonly namespace?: string
}

/** Runs a program. Succeeds with what it printed. */
export const hostCommand = (
  program: "ip" | "bridge" | "nft" | "iptables" | "conntrack" | "firewall-cmd" | "sh",
  args: ReadonlyArray<string>,
  { input = "", pid, namespace = pid === undefined ? undefined : `/proc/${pid}/ns/net` }: CommandPlace = {},
): Effect.Effect<string, HostNetworkError> =>
  Effect.callback((resume) => {
    const enter = namespace === undefined ? [] : ["nsenter", `--net=${namespace}`]
    const stop = runProgram([...enter, program, ...args], input, ({ status, stdout, stderr }) => {
      if (status === 0) return resume(Effect.succeed(stdout))
      const message = stderr.trim() || `${program} exited with ${status}`
      resume(Effect.fail(new HostNetworkError({ command: `${program} ${args.join(" ")}`, message })))
    })
    return Effect.sync(stop)
  })

/**
 * Ignores the error for a container that has exited meanwhile: it has no namespace, and needs nothing. The message must
 * name a path in /proc, because nft prints "No such file" for other reasons too.
 */
export const unlessExited = (error: HostNetworkError): Effect.Effect<void, HostNetworkError> =>
  /\/proc\/\d+\/.*No such (file|process)/.test(error.message) ? Effect.void : Effect.fail(error)

/**
 * Replaces nftables rules in one transaction: all or nothing. What the namespace's session does not apply gets a run of
 * its own, which also reports the error.
 */
export const applyRules = (rules: string, pid?: number): Effect.Effect<void, HostNetworkError> =>
  Effect.gen(function* () {
    if (yield* Effect.promise(() => applyInSession(rules, pid))) return
    yield* hostCommand("nft", ["-f", "-"], { input: rules, ...(pid !== undefined && { pid }) })
  })
