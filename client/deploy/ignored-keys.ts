// A key without effect changes no spec, so a label remembers which of them a deploy has pointed out.

import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { ignoredLabel } from "../../core/model/labels/own-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"

/** Records the ignored keys in a label. A job gets none, since a change would run it again. */
export const withIgnoredKeys = (spec: ServiceSpec, keys: ReadonlyArray<string>): ServiceSpec =>
  keys.length === 0 || isJobMode(modeOf(spec))
    ? spec
    : { ...spec, Labels: { ...spec.Labels, [ignoredLabel]: keys.toSorted().join() } }

export const ignoredKeysOf = ({ Labels }: ServiceSpec): ReadonlyArray<string> =>
  Labels?.[ignoredLabel]?.split(",") ?? []
