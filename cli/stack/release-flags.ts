import { timeout_ms_default } from "../../client/release/deadline.ts"
import { bool, commaList, duration } from "../args/flag.ts"

/** The flags that `deploy`, `stack deploy` and `stack rollback` share. */
export const releaseFlags = {
  detach: bool("Exit immediately instead of waiting for the stack services to converge", { short: "d" }),
  "dry-run": bool("Only show the effects"),
  quiet: bool("Suppress progress output", { short: "q" }),
  "rerun-jobs": bool("Also run the jobs that are unchanged, or that a rollback brings back"),
  "stop-migrations": bool("Stop running migrations instead of waiting for them"),
  timeout: duration("Maximum time to wait (default 10m0s; 0s for no limit)"),
}

/** The flag --allow-missing of `deploy` and `stack deploy`. */
export const allowMissingFlag = commaList("Deploy although this variable has lost its value since the last deploy")

export const jobOptions = (
  flags: Readonly<Record<"rerun-jobs" | "stop-migrations", boolean>>,
): { readonly rerunJobs?: true; readonly stopMigrations?: true } => ({
  ...(flags["rerun-jobs"] && { rerunJobs: true }),
  ...(flags["stop-migrations"] && { stopMigrations: true }),
})

/** Converts the flag's nanoseconds to milliseconds. */
export const timeoutOf = (flag: number | undefined): number => (flag === undefined ? timeout_ms_default : flag / 1e6)
