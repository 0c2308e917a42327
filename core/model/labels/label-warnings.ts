// Labels that were probably meant as one of user-labels.ts. They may be the user's own, so they are not refused.

import { editDistance } from "../../edit-distance.ts"
import { checkActionLabel, checkKindLabel } from "../check.ts"
import type { Labels } from "../common.ts"
import type { ServiceSpec } from "../service.ts"
import { type LabelPlace, labelValueError, spellingOf, type UserLabel, userLabelOf, userLabels } from "./user-labels.ts"

/** Labels that a deploy writes itself, and that get no warning. */
const generated: ReadonlyArray<string> = [checkKindLabel, checkActionLabel]

/** How much of a key is compared, to bound the work. It is far longer than any name in the table. */
const compared_max = 80

export function labelWarnings({ Labels = {}, TaskTemplate }: ServiceSpec): ReadonlyArray<string> {
  const warningsIn = (place: LabelPlace, labels: Labels = {}): ReadonlyArray<string> =>
    Object.entries(labels).flatMap(([key, value]) => warningFor(key, value, place, Labels) ?? [])
  return [...warningsIn("deploy.labels", Labels), ...warningsIn("labels", TaskTemplate.ContainerSpec?.Labels)]
}

function warningFor(key: string, value: string, place: LabelPlace, ofService: Labels): string | undefined {
  const label = userLabelOf(key)
  if (label === undefined) {
    const meant = generated.includes(key) ? undefined : meantBy(key)
    if (meant === undefined) return undefined
    const where = meant.places.includes(place) ? "" : " in deploy.labels"
    return `label ${JSON.stringify(key)} has no effect: did you mean ${spellingOf(meant)}${where}?`
  }

  // Do not warn if the service has the same label, because a YAML anchor may give both places the same labels.
  if (!label.places.includes(place))
    return ofService[key] === value ? undefined : `label ${key} has no effect in ${place}: it belongs in deploy.labels`
  if (label.needs && ofService[label.needs] === undefined) return `label ${key} has no effect without ${label.needs}`
  return labelValueError(key, value)
}

/** The words that follow "drydock" in a key, ignoring case, punctuation and one typing error in that word. */
function wordsOf(key: string): ReadonlyArray<string> {
  const text = key
    .slice(0, compared_max)
    .toLowerCase()
    .replace(/dry[^a-z]?dock/, " drydock ")
  const words = text.match(/[a-z]+/g) ?? []
  // Only a prefix such as "com." may stand before "drydock". Further on, that word is a name in another tool's label.
  const at = words.slice(0, 2).findIndex((word) => editDistance(word, "drydock") <= 1)
  return at < 0 ? [] : words.slice(at + 1)
}

const stems = userLabels.map((label) => ({ label, stem: wordsOf(label.name).join("") }))

function meantBy(key: string): UserLabel | undefined {
  const words = wordsOf(key)
  if (words.length === 0) return undefined
  const whole = words.join("")
  const mistyped = stems.find(({ stem }) => editDistance(whole, stem) <= 2)
  if (mistyped) return mistyped.label

  // Allow a word too many or too few, as in "check.enabled", "healthcheck" and "timeout".
  const [first = ""] = words
  return stems.find(
    ({ label, stem }) =>
      editDistance(first, stem) <= (label.suffix ? 2 : 0) || first.endsWith(stem) || label.name.endsWith(`.${whole}`),
  )?.label
}
