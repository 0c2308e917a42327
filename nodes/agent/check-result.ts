import { type CheckResult, checkLines_max } from "../../core/model/check.ts"
import { detail_max } from "../../core/model/history.ts"
import { shortened } from "../../core/shown-text.ts"
import type { EngineReply } from "../engine/engine.ts"
import { type Secrets, withoutSecrets } from "./failure.ts"

/** The result of a watching check. Managers store it, so it leaves the node without secrets. */
export function checkResultOf(
  isUnhealthy: boolean,
  { failedCheck, gap }: Extract<EngineReply, { readonly op: "health" }>,
  secrets: Secrets | undefined,
): Omit<CheckResult, "Number"> {
  const lines = withoutSecrets(gap ?? failedCheck, secrets)
    .replace(/\p{Surrogate}/gu, "\ufffd")
    .split(/[\r\n]+/)
    .map((line) => shortened(line.trim(), detail_max))
    .filter((line) => line !== "")
  if (gap !== undefined) return { IsFailing: false, Gap: lines[0] ?? "" }
  return isUnhealthy ? { IsFailing: true, Output: lines.slice(-checkLines_max) } : { IsFailing: false }
}
