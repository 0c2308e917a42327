import { atLeast } from "../../../core/api-version.ts"
import { fromRfc3339 } from "../../../core/instant.ts"
import { objectAt, withoutEmpty } from "../../../nodes/api/http/json.ts"
import type { SimulatedImage } from "../engine/images/image.ts"

const seconds = (time: string): number => Math.floor(fromRfc3339(time) / 1_000)

/** An image's names, or `none` if it has no name. From API 1.43 on, the list is empty instead. */
const orNone = (names: ReadonlyArray<string>, none: string, level: string): ReadonlyArray<string> =>
  names.length > 0 || atLeast(level, "1.43") ? names : [none]

/** A line of `docker images`. */
export const listedImage = (
  { Id, References, Digests, Parent, Created, Size, Settings }: SimulatedImage,
  level: string,
  shared?: ReadonlyMap<string, number>,
): object => ({
  Id,
  ParentId: Parent,
  RepoTags: orNone(References, "<none>:<none>", level),
  RepoDigests: orNone(Digests, "<none>@<none>", level),
  Created: seconds(Created),
  Size,
  ...(!atLeast(level, "1.44") && { VirtualSize: Size }),
  SharedSize: shared?.get(Id) ?? -1,
  Labels: Settings.Labels ?? null,
  Containers: -1,
})

/** Bytes of the layers of some images, each counted once. */
export const layersSize = (images: ReadonlyArray<SimulatedImage>): number =>
  [
    ...new Map(images.flatMap(({ Layers }) => Layers.map(({ DiffID, Size }) => [DiffID, Size] as const))).values(),
  ].reduce((sum, size) => sum + size, 0)

/** Bytes of each image that it shares with others, by its ID. */
export function sharedSizes(images: ReadonlyArray<SimulatedImage>): ReadonlyMap<string, number> {
  const users = new Map<string, number>()
  const named = images.filter(
    ({ References, Id }) => References.length > 0 || images.every(({ Parent }) => Parent !== Id),
  )
  for (const { Layers } of named) for (const { DiffID } of Layers) users.set(DiffID, (users.get(DiffID) ?? 0) + 1)
  return new Map(
    images.map(({ Id, Layers }) => [
      Id,
      Layers.reduce((sum, { DiffID, Size }) => sum + ((users.get(DiffID) ?? 0) > 1 ? Size : 0), 0),
    ]),
  )
}

/** `docker image inspect`. */
export function renderImage(image: SimulatedImage, level: string): object {
  const all = withAllMembers(image, level)
  if (!atLeast(level, "1.52")) return all
  return {
    ...withoutEmpty(all, ["Parent", "Comment", "DockerVersion", "Author"]),
    Config: withoutEmpty(objectAt(all, "Config")),
  }
}

const withAllMembers = (image: SimulatedImage, level: string): object => ({
  Id: image.Id,
  RepoTags: image.References,
  RepoDigests: image.Digests,
  Parent: image.Parent,
  Comment: image.File.history?.at(-1)?.comment ?? "",
  Created: image.Created,
  ...(!atLeast(level, "1.45") && { Container: "", ContainerConfig: {} }),
  DockerVersion: "",
  Author: image.File.author ?? "",
  Config: {
    User: "",
    Env: null,
    Cmd: null,
    Image: "",
    Volumes: null,
    WorkingDir: "",
    Entrypoint: null,
    OnBuild: null,
    Labels: null,
    ...image.Settings,
  },
  Architecture: image.File.architecture ?? "amd64",
  Os: "linux",
  Size: image.Size,
  ...(!atLeast(level, "1.44") && { VirtualSize: image.Size }),
  GraphDriver: { Name: "overlay2", Data: null },
  RootFS: { Type: "layers", Layers: image.Layers.map(({ DiffID }) => DiffID) },
  Metadata: { LastTagTime: "0001-01-01T00:00:00Z" },
})

/** `docker history`, newest first. Steps that were made elsewhere have no image of their own. */
export function historyOf(image: SimulatedImage, images: ReadonlyArray<SimulatedImage>): ReadonlyArray<object> {
  const byId = new Map(images.map((one) => [one.Id, one]))
  const layers = [...image.Layers]
  const steps = (image.File.history ?? []).map((step) => ({
    ...step,
    Size: step.empty_layer ? 0 : (layers.shift()?.Size ?? 0),
  }))
  let at: SimulatedImage | undefined = image
  return steps.toReversed().map(({ created, created_by = "", comment = "", Size }) => {
    const shown = { Id: at?.Id ?? "<missing>", Tags: at && at.References.length > 0 ? at.References : null }
    at = at && byId.get(at.Parent)
    return { ...shown, Created: created ? seconds(created) : 0, CreatedBy: created_by, Size, Comment: comment }
  })
}
