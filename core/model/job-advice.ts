// What commands tell the user about jobs with triggers.

import { shellWord } from "../shell-word.ts"
import { pauseOf } from "./job-runs.ts"
import { hasTriggers } from "./labels/values/triggers.ts"
import { usesOf } from "./mounts.ts"
import type { Service, ServiceSpec } from "./service.ts"
import { descope, stackNameOf } from "./stack.ts"

/** One line for each of these jobs whose schedule waits for `compose start`. */
export const describePausedSchedules = (jobs: ReadonlyArray<Pick<Service, "Spec" | "Runs">>): ReadonlyArray<string> =>
  jobs
    .filter((job) => pauseOf(job) === "stopped" || pauseOf(job) === "recovered")
    .map(({ Spec }) => {
      const command = `drydock compose start ${shellWord(descope(stackNameOf(Spec) ?? "", Spec.Name))}`
      return `the schedule of ${Spec.Name} is paused. To resume it, run '${command}'`
    })

/**
 * A hint on how to get an idle job's files, for the errors of commands that need a container. Empty for other services.
 */
export function exportHint(spec: ServiceSpec): string {
  if (!hasTriggers(spec)) return ""
  const volumes = usesOf(spec).flatMap(({ kind, volume, isWritable }) =>
    kind === "named" && volume && isWritable ? `'drydock volume export --output FILE ${shellWord(volume)}'` : [],
  )
  return volumes.length === 0 ? "" : `. To get the files that this job has written, run ${volumes.join(" or ")}`
}
