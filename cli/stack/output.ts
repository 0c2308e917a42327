import { CliError } from "../../client/errors.ts"
import { previewLines } from "../../client/wanted-stack.ts"
import { shownLine, shownText } from "../../core/shown-text.ts"
import type { Deployed, ShownStep, StackPlan } from "../../nodes/protocol/release.ts"
import type { Cli } from "../cli.ts"
import { renderPlan } from "../planning/show.ts"

export const linesOf = (lines: ReadonlyArray<string>): string => lines.map((line) => `${shownLine(line)}\n`).join("")

/** Prints a plan's warnings, and ends the command with exit code 1 if the plan is refused. */
export function checkPlan(cli: Cli, { Unapplied, Warnings, Refusals }: StackPlan): void {
  cli.err(linesOf([...Unapplied.map((line) => `Warning: ${line}`), ...Warnings]))
  if (Refusals.length > 0) throw new CliError(shownText(Refusals.map(({ Message }) => Message).join("\n")))
}

/** A step as a deploy announces it, in docker's words where it has some. */
export function stepLines({ Action, Kind, Name, ID }: ShownStep): ReadonlyArray<string> {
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

/** The output of --dry-run. It leaves out the changed values, which may be passwords: `stack diff` has them. */
export function showDryRun(cli: Cli, plan: Deployed): void {
  checkPlan(cli, plan)
  cli.out(linesOf(plan.Steps.flatMap((step) => previewLines({ ...step, Changes: [] }))))
  showEffects(cli, plan)
}

export const showEffects = (cli: Cli, { Effects }: Deployed): void =>
  cli.out(Effects ? renderPlan(Effects) : "Nothing was changed.\n")
