import type { VolumeOrigin } from "../../../core/model/data/kept-volumes.ts"
import { hasUnnamedData } from "../../../core/model/data/servers.ts"
import { volumeLabel } from "../../../core/model/labels/volume-labels.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { hostOf } from "../records.ts"
import { liveUsers } from "../users.ts"
import { secondCopiesOfPath, sharedPathsOf } from "./mounts.ts"
import { writeCosts } from "./write-costs.ts"

/** What the user should know about an unnamed volume. Empty if all is in order. */
export function originStatus(origin: VolumeOrigin | undefined): string {
  switch (origin?.Kind) {
    case "path":
      return origin.Note ?? ""
    case "stray":
      return `its written files are not merged into ${origin.Path} yet${origin.Note ? `: ${origin.Note}` : ""}`
    case "merged":
      return `its written files were merged into ${origin.Path}, so it can be removed`
    default:
      return ""
  }
}

interface Remark {
  readonly What: string
  readonly Level: "info" | "warning"
  readonly Details?: ReadonlyArray<string>
}

/**
 * The remarks on a service's unnamed data: why it depends on one node although its file names no volume, and what has
 * become of its written files.
 */
export function keptDataOf(reader: Reader, { ID, Spec }: Service): ReadonlyArray<Remark> {
  const records = reader.find("volumes", "service", Spec.Name).filter(({ Origin, Fixed }) => Origin && Fixed)
  const bonds = records.flatMap((record): ReadonlyArray<Remark> => {
    const { Origin, Home } = record
    const claim = liveUsers(reader, record).find(({ service }) => service.ID === ID)?.claim
    if (claim === undefined || claim.label === "per-node") return []

    const { Target } = claim.mount
    const first = Origin?.Kind === "path" && Origin.Written !== "." ? `, since ${Origin.Written} was written` : ""
    const data = `${Target} is data${first}: volume ${record.ID} on ${hostOf(reader, Home)}`
    const optOut = `. For a cache that may start empty, set the label ${volumeLabel}.${Target}=per-node`
    const specs = reader.find("services", "stack", Origin?.Stack ?? "").map((service) => service.Spec)
    const costs = writeCosts({ Name: record.ID, Home: hostOf(reader, Home), Origin }, specs)
    const bond = `${data}. ${Spec.Name} waits for that node if it is lost. Back it up${hasUnnamedData(Spec, Target ?? "") ? "" : optOut}`
    return [{ What: bond, Level: "info", Details: costs }]
  })

  const copies =
    records.length > 0 ? sharedPathsOf(Spec.TaskTemplate).flatMap((path) => secondCopiesOfPath(reader, path)) : []
  const warnings = [...records, ...copies].flatMap(({ ID: name, Home, Origin }): ReadonlyArray<Remark> => {
    const status = originStatus(Origin)
    return status ? [{ What: `volume ${name} on ${hostOf(reader, Home)}: ${status}`, Level: "warning" }] : []
  })
  return [...warnings, ...bonds]
}
