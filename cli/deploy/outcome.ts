import * as api from "../../client/api/index.ts"
import { CliError, ifAnswered } from "../../client/errors.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import type { Deadline } from "../stack/deadline.ts"
import { linesOf } from "../stack/output.ts"
import { type WaitOptions, waitForRelease } from "../stack/wait.ts"

interface Options extends WaitOptions {
  /** The release before this command. */
  readonly after: number
}

/** Waits for a project's release. If the command ends before it, it says who undoes a failure. */
export async function waitForProject(deadline: Deadline, deployed: Deployed, options: Options): Promise<void> {
  const canBeUndone = options.after > 0 && (deployed.Release ?? 0) > options.after
  try {
    await waitForRelease(deadline, deployed, { ...options, failsFast: true })
    if (canBeUndone && options.detach) await sayWhoUndoes(deadline, options.stack)
  } catch (error) {
    if (canBeUndone && error instanceof CliError) await sayWhoUndoes(deadline, options.stack)
    throw error
  }
}

async function sayWhoUndoes({ cli }: Deadline, stack: string): Promise<void> {
  const history = await ifAnswered(api.listReleases(cli.engine, stack))
  const last = history?.Releases.at(-1)
  if (history && !history.IsSupervised) {
    const advice = `To undo the whole release: drydock stack rollback ${stack}`
    cli.err(linesOf([`A manager with Drydock 0.5.0 rolls back only the service that fails. ${advice}`]))
  } else if (last?.Action === "deploy" && last.Outcome?.State === "deploying")
    cli.err(linesOf([`If the release fails, the managers undo it. To see how it ends: drydock stack history ${stack}`]))
}
