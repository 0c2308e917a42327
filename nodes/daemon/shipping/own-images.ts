import { join } from "node:path"
import * as Schema from "effect/Schema"
import { reportUnless } from "../../../core/unexpected.ts"
import { drydockVersion } from "../../../core/version.ts"
import type { OwnImagesStorage } from "../../shipping/host.ts"
import { readPrivateFile, writePrivateFile } from "../files/private-file.ts"

const format = 1
const schema = Schema.Struct({
  nodeId: Schema.String,
  images: Schema.Array(Schema.String),
  restoredAt: Schema.optional(Schema.Number),
})

/**
 * Stores the list of shipped images in `images.json`. Losing it only leaves old images in the engine, so no error here
 * stops the node.
 */
export function ownImagesFile(dataDir: string): OwnImagesStorage {
  const path = join(dataDir, "images.json")
  return {
    read: () => {
      try {
        return readPrivateFile(path, { format, schema }, "It will be replaced")
      } catch (error) {
        return reportUnless("cannot read the list of shipped images", error)
      }
    },
    write: (own) => {
      try {
        writePrivateFile(path, `${JSON.stringify({ format, release: drydockVersion, ...own })}\n`, { flush: false })
        return true
      } catch (error) {
        reportUnless("cannot save the list of shipped images", error)
        return false
      }
    },
  }
}
