import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import { uint } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"
import { commit } from "./commit.ts"
import { Deadline } from "./deadline.ts"
import { readHistory } from "./history.ts"
import { checkStackName } from "./namespace.ts"
import { linesOf, showDryRun } from "./output.ts"
import { jobOptions, releaseFlags, timeoutOf, waitForRelease } from "./wait.ts"

export const command = define({
  usage: "[OPTIONS] STACK",
  arity: exactly(1),
  flags: { ...releaseFlags, to: uint("Release to return to (default: the last good one that differs)") },
  examples: [
    ["drydock stack rollback app", "Undo the last deploy"],
    ["drydock stack rollback --to 3 --dry-run app", "Show what a return to release 3 would change"],
  ],
  run(caller, { flags, args: [name = ""] }) {
    const stack = checkStackName(name)
    if (flags.to === 0) throw new CliError("--to must be at least 1")
    return Deadline.within(caller, timeoutOf(flags.timeout), async (deadline) => {
      const { cli } = deadline
      const after = (await readHistory(cli, stack)).Releases.at(-1)?.Number ?? 0
      const preview = flags["dry-run"] ? "effects" : undefined
      const send = (): Promise<Deployed> =>
        api.rollBackStack(cli.engine, stack, {
          query: { to: flags.to, after, preview, timeout: deadline.left_ms, ...jobOptions(flags) },
        })
      const deployed = await (preview ? send() : commit(deadline, stack, send))
      if (deployed.Refusals.length === 0) {
        const what = `${preview ? "This would roll" : "Rolling"} back to release ${deployed.Restores}.`
        cli.out(linesOf([`${what} Data in volumes and migrations that have run are not undone.`]))
      }
      return preview ? showDryRun(cli, deployed) : waitForRelease(deadline, deployed, { ...flags, stack })
    })
  },
})
