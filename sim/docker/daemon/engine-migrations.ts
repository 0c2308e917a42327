import * as Schema from "effect/Schema"
import type { FileFormat } from "../../../nodes/daemon/files/private-file.ts"
import { ImageCatalogue } from "../engine/images/catalogue.ts"

/** Whether a file has the parts of format 1 (0.1.0) that the migration needs. */
const isFirst = Schema.is(
  Schema.Struct({
    images: Schema.Array(Schema.Struct({ Id: Schema.String, Reference: Schema.String })),
    containers: Schema.Array(
      Schema.Struct({ Image: Schema.String, ImageID: Schema.String, Greeting: Schema.optionalKey(Schema.String) }),
    ),
  }),
)

/**
 * Migrates format 1, whose images had no layers or settings. All of them came from registries, so each is taken from
 * the current catalogue, and containers get its new ID.
 */
function fromFirst(content: object): object {
  if (!isFirst(content)) return content
  const catalogue = ImageCatalogue.of()
  const images = new Map(content.images.map(({ Id, Reference }) => [Id, catalogue.image(Reference)]))
  return {
    ...content,
    format: 2,
    images: [...images.values()].map(({ Text, Layers, References, Digests, Parent }) => ({
      Text,
      Sizes: Layers.map(({ Size }) => Size),
      References,
      Digests,
      Parent,
    })),
    layers: [],
    containers: content.containers.map(({ Greeting, ...container }) => {
      const { Id, Settings } = images.get(container.ImageID) ?? catalogue.image(container.Image)
      return { ...container, ImageID: Id, Defaults: Settings, ...(Greeting !== undefined && { Banner: Greeting }) }
    }),
  }
}

export const engineMigrations: NonNullable<FileFormat<unknown>["migrations"]> = { 1: fromFirst }
