// Records in a label which ignored keys a deploy has reported, since such a key changes nothing else in a spec.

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
