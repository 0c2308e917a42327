import { errorLineOf } from "../../core/error-line.ts"
import { toRfc3339 } from "../../core/instant.ts"
import { type CheckResult, checkLines_max } from "../../core/model/check.ts"
import { detail_max } from "../../core/model/history.ts"
import { shortened } from "../../core/shown-text.ts"
import type { EngineReply } from "../engine/engine.ts"
import { failureWithDetail, type Secrets, withoutSecrets } from "./failure.ts"

/**
 * Builds the result of a watching check. Managers store the result, so secrets are removed before it leaves the node.
 */
export function checkResultOf(
  isUnhealthy: boolean,
  { failedCheck, exitCode, gap, runs = [] }: Extract<EngineReply, { readonly op: "health" }>,
  secrets: Secrets | undefined,
): Omit<CheckResult, "Number"> {
  const inOneLine = (text: string): string | undefined => failureWithDetail("unhealthy", text, secrets).Detail
  if (gap !== undefined) return { IsFailing: false, Gap: inOneLine(gap) ?? "" }
  if (!isUnhealthy) return { IsFailing: false }

  const lines = withoutSecrets(failedCheck, secrets)
    .replace(/\p{Surrogate}/gu, "\ufffd")
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== "")
  // A check may print the pages that it gets, so a mere word such as "required" is no sign of an error.
  const error = errorLineOf(lines)
  const line = inOneLine((error?.isMarked ? error.text : lines.at(-1)) ?? "")
  const pass = runs.findLast(({ hasPassed }) => hasPassed)
  return {
    IsFailing: true,
    ...(pass && { PassedAt: toRfc3339(pass.endedAt) }),
    Reason: line ?? `it printed nothing${exitCode === undefined ? "" : `, and exited with code ${exitCode}`}`,
    Output: lines.slice(-checkLines_max).map((text) => shortened(text.trim().replaceAll("\t", " "), detail_max)),
  }
}
