import type { Run } from "../../sim/session/run.ts"

/** How a link differs from its sender's run. Both the sender and the recipient are shown this. */
export const Warnings = ({ warnings = [] }: Pick<Run, "warnings">) =>
  warnings.length === 0 ? null : (
    <p class="panel warning differences" role="alert">
      {warnings.join(" ")}
    </p>
  )
