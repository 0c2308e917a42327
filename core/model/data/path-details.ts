import { bool, listOf, struct, type TypeOf, text } from "../../go/json/types.ts"
import { JsonLabel } from "../labels/values/json-label.ts"
import type { ServiceSpec } from "../service.ts"
import { treatmentLabel } from "./project-files.ts"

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

/** The answers to `--path` with which a service was deployed. */
export function answersIn({ Labels }: ServiceSpec): ReadonlyArray<readonly [path: string, answer: string]> {
  return detailsLabel.value(Labels).flatMap(({ Name = "", IsChosen, WithIgnored }) => {
    const treatment = Labels?.[treatmentLabel + Name]
    return IsChosen && treatment ? [[Name, WithIgnored ? "all" : treatment] as const] : []
  })
}
