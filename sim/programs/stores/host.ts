import type { StreamHost } from "../../docker/engine/containers/application.ts"
import { FileSystem } from "../../docker/files/file-system.ts"
import { FileTree } from "../../docker/files/file-tree.ts"
import type { LockStoreHost } from "../../docker/lock-store.ts"

const env = new Map([["POSTGRES_HOST_AUTH_METHOD", "trust"]])

export const emptyFiles = (): FileSystem => new FileSystem([{ path: "/", tree: new FileTree() }], () => 0)

/** Stands in for the container that the servers usually run in. */
export const asContainer = (host: LockStoreHost, files: FileSystem): StreamHost => ({
  host: () => ({ now: host.now(), hostname: "store", env, files, network: undefined }),
  argv: () => [],
  after: host.after,
})
