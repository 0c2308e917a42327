// Says which services stop with a node, because they wait for their data there.

import type { DataWait } from "../../client/deploy/events.ts"
import { volumeLabel } from "../../core/model/volume-labels.ts"
import { foldedList } from "../stack/plan/fold.ts"

export function waitLines(waits: ReadonlyArray<DataWait>, isFolded: boolean): ReadonlyArray<string> {
  if (waits.length === 0) return []
  const sentences = [...describeWaits(waits, isFolded), adviceFor(waits, isFolded)]
  return [...(waits.length === 1 ? [sentences.join(" ")] : sentences), ...exportLines(waits)]
}

/** An export needs the name of a volume, which a path does not show. */
function exportLines(waits: ReadonlyArray<DataWait>): ReadonlyArray<string> {
  const { key, unnamed } = waits.find((wait) => wait.unnamed) ?? {}
  if (unnamed === undefined) return []
  return [`For example, to back up ${unnamed.path} of ${key}: drydock volume export --output FILE ${unnamed.volume}`]
}

/** Nothing says which service is a database, so the advice has to be right for one. */
function adviceFor(waits: ReadonlyArray<DataWait>, isFolded: boolean): string {
  const folders = [...new Set(waits.flatMap((wait) => wait.folders))]
  const names = isFolded ? foldedList(folders) : folders.join(", ")
  const exception = folders.length > 0 ? `, but ${names} on the node or with 'drydock compose cp'` : ""
  return `Back up data with 'drydock volume export'${exception}. Only for a cache that may start empty on another node, add "${volumeLabel}: per-node" to its deploy.labels`
}

const sentence_columns_max = 140

function describeWaits(waits: ReadonlyArray<DataWait>, isFolded: boolean): ReadonlyArray<string> {
  const declared = "any volume that its image declares"
  const phrases = waits.map(
    ({ key, data, mayDeclare }) => `${key} waits for ${[...data, ...(mayDeclare ? [declared] : [])].join(", ")}`,
  )
  const sentence = `If its node is lost, ${phrases.join("; ")}.`
  if (sentence.length <= sentence_columns_max) return [sentence]
  if (!isFolded) return ["If its node is lost,", ...phrases.map((phrase) => `  ${phrase}`)]

  const summary = (what: string, keys: ReadonlyArray<string>): ReadonlyArray<string> => {
    if (keys.length === 0) return []
    return [`If its node is lost, ${keys.length > 1 ? "each of " : ""}${foldedList(keys)} waits for ${what}.`]
  }
  const withData = waits.filter(({ data }) => data.length > 0).map(({ key }) => key)
  const others = waits.filter(({ data }) => data.length === 0).map(({ key }) => key)
  return [...summary("the data there", withData), ...summary(declared, others)]
}
