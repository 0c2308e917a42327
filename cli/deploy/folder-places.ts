import type { FolderPlaces } from "../../client/deploy/events.ts"
import { listed } from "../../core/counted.ts"
import { type Row, rowFor } from "../stack/plan/rows.ts"

const choice = "To choose the node, add the constraint node.hostname==NAME"

/** The rows that say which nodes have files in a host folder. */
export const folderRows = (places: ReadonlyArray<FolderPlaces>): ReadonlyArray<Row> =>
  places.flatMap(({ key, folder, filled, unknown, excluded }) => {
    const row = (topic: Row[0], text: string) => rowFor(topic, [`${folder} of ${key}`], text)
    if (excluded.length > 0)
      return row("warning", `has files only on ${listed(excluded)}, which the constraints exclude`)
    if (filled.length > 1) return row("host", `has files on ${listed(filled)}, which may differ. ${choice}`)
    if (filled.length === 1) return row("host", `has files on ${listed(filled)}, so a first start prefers that node`)
    return unknown.length > 0 ? row("host", `could not be checked for files on ${listed(unknown)}. ${choice}`) : []
  })
