import { bool, listOf, struct, type TypeOf, text } from "../go/json/types.ts"
import { JsonLabel } from "./carried/json-label.ts"

const Details = struct("Path", {
  Name: text,
  IsChosen: bool,
  WithIgnored: bool,
  Ignored: listOf(text),
  Absent: listOf(text),
})
export interface PathDetails extends TypeOf<typeof Details> {}

/** The service label that lists the project's paths which its file mounts, and how each was shipped. */
export const detailsLabel: JsonLabel<ReadonlyArray<PathDetails>> = new JsonLabel(
  "drydock.paths",
  listOf(Details),
  [],
  () => undefined,
)
