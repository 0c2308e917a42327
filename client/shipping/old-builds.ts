import { repositoryOf } from "../../core/image-name.ts"
import { reporting } from "../../core/unexpected.ts"
import * as api from "../api/index.ts"
import { findShippedImages } from "../api/shipping.ts"
import type { Engine } from "../engine-client.ts"

/**
 * Removes the builder's earlier versions of shipped images: those that have lost their last name, and of which the
 * cluster has a record. Only the classic image store leaves them behind, and there an ID is the digest of the config.
 */
export async function removeOldBuilds(builder: Engine, manager: Engine, shipped: ReadonlyArray<string>): Promise<void> {
  if (shipped.length === 0) return
  const dangling = await api.listImages(builder, { filters: [["dangling", "true"]] })
  const nameless = dangling.filter(({ RepoDigests }) => (RepoDigests ?? []).every((name) => name.startsWith("<none>")))
  if (nameless.length === 0) return

  for (const Repository of new Set(shipped.map(repositoryOf))) {
    const { Images } = await findShippedImages(manager, { body: { Repository, Layers: [] }, query: { brief: true } })
    const old = nameless.filter(({ Id }) => Images.some(({ Config }) => Config.Digest === Id))
    // The engine refuses with 409 if a container or another image needs the build. Parents are not pruned, because they
    // may be the user's images.
    for (const { Id } of old)
      await api
        .removeImage(builder, Id, { query: { noprune: true } })
        .catch(reporting("cannot remove an old build", 404, 409))
  }
}
