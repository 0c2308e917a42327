// Describes the services that stay down while a node is down, because their data is on it.

import type { DataWait } from "../../client/deploy/events.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { foldedList } from "../stack/plan/fold.ts"

export function waitLines(waits: ReadonlyArray<DataWait>, isFolded: boolean): ReadonlyArray<string> {
  if (waits.length === 0) return []
  const sentences = [...describeWaits(waits, isFolded), adviceFor(waits)]
  return waits.length === 1 ? [sentences.join(" ")] : sentences
}

/**
 * The advice for services that wait for their data. Any service may hold a database that Drydock does not know, so it
 * has to be safe for one.
 */
function adviceFor(waits: ReadonlyArray<DataWait>): string {
  const optOut = `Only for a cache that may start empty on another node, add "${volumeLabel}: per-node" to its deploy.labels`
  const mayBeCache = waits.some(({ isDatabase }) => !isDatabase)
  return ["Back up data with 'drydock backup'.", ...(mayBeCache ? [optOut] : [])].join(" ")
}

const list_columns_max = 100
const stays = "stays on one node"
const andWaits = "and waits for that node if it is lost"
const declared = "any volume that its image declares"

const dataOf = ({ data, mayDeclare }: DataWait): string => [...data, ...(mayDeclare ? [declared] : [])].join(", ")

function describeWaits(waits: ReadonlyArray<DataWait>, isFolded: boolean): ReadonlyArray<string> {
  const summary = (what: string, some: ReadonlyArray<DataWait>): ReadonlyArray<string> => {
    if (some.length === 0) return []
    const names = foldedList(some.map(({ key }) => key))
    return [`${some.length > 1 ? "Each of " : ""}${names} ${stays} with ${what}, ${andWaits}.`]
  }
  const [only] = waits
  if (only !== undefined && waits.length === 1 && (!isFolded || dataOf(only).length <= list_columns_max))
    return summary(dataOf(only), waits)

  const heading = `Each of these services ${stays}, ${andWaits}:`
  const phrases = waits.map((wait) => `${wait.key} with ${dataOf(wait)}`)
  const list = phrases.join("; ")
  if (list.length <= list_columns_max) return [`${heading} ${list}.`]
  if (!isFolded) return [heading, ...phrases.map((phrase) => `  ${phrase}`)]

  const withData = waits.filter(({ data }) => data.length > 0)
  const others = waits.filter(({ data }) => data.length === 0)
  return [...summary("its data", withData), ...summary(declared, others)]
}
