import { checkPlan } from "../../client/release/commit.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { previewLines } from "../../client/wanted-stack.ts"
import type { Deployed, ShownStep } from "../../nodes/protocol/release.ts"
import type { Cli } from "../cli.ts"
import { renderPlan } from "../planning/show.ts"

/** Describes a step as a deploy announces it, in docker's words where docker has any. */
function stepLines({ Action, Kind, Name, ID }: ShownStep): ReadonlyArray<string> {
  switch (Action) {
    case "create":
      return [`Creating ${Kind} ${Name}`]
    case "remove":
      return [`Removing ${Kind} ${Name}`]
    case "replace":
      return [`Removing service ${Name}, whose mode changes`, `Creating service ${Name}`]
    case "update":
      return Kind === "service" ? [`Updating service ${Name} (id: ${ID})`] : []
    case "retry":
      return [`Retrying service ${Name} (id: ${ID})`]
    case "keep":
      return Kind === "service" ? [`Service ${Name} is unchanged`] : []
  }
}

export const showSteps = (cli: Pick<Cli, "out">, steps: ReadonlyArray<ShownStep>): void =>
  cli.out(linesOf(steps.flatMap(stepLines)))

/** The output of --dry-run. It leaves out the changed values, which may be passwords: `stack diff` has them. */
export function showDryRun(cli: Cli, plan: Deployed): void {
  checkPlan(cli, plan)
  cli.out(linesOf(plan.Steps.flatMap((step) => previewLines({ ...step, Changes: [] }, []))))
  showEffects(cli, plan)
}

export const showEffects = (cli: Pick<Cli, "out">, { Effects }: Deployed): void =>
  cli.out(Effects ? renderPlan(Effects) : "Nothing was changed.\n")
