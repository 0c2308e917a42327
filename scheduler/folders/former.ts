// Remembers which node has the host folder of a removed database, in case that node is lost. The folder outlasts
// `down`.

import { isDataFolder } from "../../core/model/data/databases.ts"
import type { FolderHome } from "../../core/model/data/folders.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { foldersOf } from "./rules.ts"

/** How many folders are remembered. Nothing reports that one was deleted, so the oldest are dropped. */
const remembered_max = 100

const hasDataAt = (spec: ServiceSpec, { Paths }: FolderHome): boolean =>
  foldersOf(spec).some((use) => use.policy !== "per-node" && isDataFolder(spec, use) && Paths.includes(use.folder))

/** Records where a database that is being removed has its data. */
export function noteFormerFolders(tx: Transaction, { Spec, FolderHomes }: Service): void {
  const [cluster] = tx.all("clusters")
  const Home = FolderHomes?.[1]
  if (cluster === undefined || Home === undefined || !hasDataAt(Spec, Home)) return
  const others = cluster.FormerFolders?.filter((entry) => entry.Service !== Spec.Name) ?? []
  const FormerFolders = [...others, { Service: Spec.Name, Home }].slice(-remembered_max)
  tx.update("clusters", { ...cluster, FormerFolders })
}

/** The recorded home of a former database of this name, for a service that is being created. */
export function formerFoldersOf(reader: Reader, spec: ServiceSpec): Pick<Service, "FolderHomes"> {
  const [cluster] = reader.all("clusters")
  const home = cluster?.FormerFolders?.find((entry) => entry.Service === spec.Name)?.Home
  return home && hasDataAt(spec, home)
    ? { FolderHomes: { 1: { ...home, Left: {}, Doubts: {}, WasRemoved: true } } }
    : {}
}
