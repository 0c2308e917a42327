import type { ServiceSpec } from "../../../core/model/service.ts"
import { hideSecrets } from "../../../core/redaction/hide.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { diffSpecs } from "../../../scheduler/spec-diff.ts"
import type { SpecChange } from "../../protocol/history.ts"

const hidden = "(hidden)"

/** Matches the paths below which users choose the names and values, and put passwords. */
const freeText = /(^|\.)(Env|Args|Command|Test|Labels|Options|DriverOpts|Sysctls|PullOptions|CredentialSpec)(\.|$)/

/**
 * Matches the paths of the strings that are shown. A field that is added to specs is hidden until it is listed here.
 */
const shownText =
  /\.(Image|User|Groups|Dir|Hostname|Hosts|Nameservers|Search|StopSignal|Isolation|Capability(Add|Drop)|Constraints|SpreadDescriptor|Condition|FailureAction|Order|Protocol|PublishMode|Mode|Type|Source|Target|Aliases|SecretName|ConfigName|Name|UID|GID|Kind)$/

/** `stack deploy` repeats the image in this label. */
const imageLabel = "com.docker.stack.image"

/** What a deploy changed, without any value that may be secret. */
export function shownChanges(reader: Reader, before: ServiceSpec, after: ServiceSpec): ReadonlyArray<SpecChange> {
  const networkName = (id: string): string => reader.get("networks", id)?.Spec.Name ?? id
  const changes = diffSpecs(before, after, networkName)
    .filter(({ path }) => path !== `Labels.${imageLabel}`)
    .map(({ path, before, after }) => ({
      Path: path,
      ...(before !== undefined && { Before: withoutFreeText(before, path) }),
      ...(after !== undefined && { After: withoutFreeText(after, path) }),
    }))
  const forcedBefore = before.TaskTemplate.ForceUpdate ?? 0
  const forcedAfter = after.TaskTemplate.ForceUpdate ?? 0
  if (forcedBefore === forcedAfter) return changes
  return [...changes, { Path: "TaskTemplate.ForceUpdate", Before: forcedBefore, After: forcedAfter }]
}

/** Leaves out all free text, because a history outlasts its specs, and no rule recognizes every secret. */
function withoutFreeText(value: unknown, path: string): unknown {
  const isFree = freeText.test(path)
  if (typeof value === "string") return !isFree && shownText.test(path) ? hideSecrets(value) : hidden
  if (Array.isArray(value)) return isFree ? hidden : value.map((item) => withoutFreeText(item, path))
  if (typeof value !== "object" || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, withoutFreeText(inner, `${path}.${key}`)]),
  )
}
