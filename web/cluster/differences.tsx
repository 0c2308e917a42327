import { describeDifference, type Run } from "../../sim/session/run.ts"

/** What ends differently in a link than in its sender's run. Both are shown this. */
export const Differences = ({ differences = [] }: Pick<Run, "differences">) =>
  differences.length === 0 ? null : (
    <p class="panel warning differences" role="alert">
      {differences.map(describeDifference).join("\n")}
    </p>
  )
