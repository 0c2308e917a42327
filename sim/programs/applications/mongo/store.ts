import { keep, recall } from "../../../docker/engine/containers/application.ts"
import type { FileSystem } from "../../../docker/files/file-system.ts"
import type { Document } from "./bson.ts"

export interface Stored {
  readonly database: string
  readonly collection: string
  readonly document: Document
}

const path = "/data/db/documents.json"

/** All documents of a server. They are in one file of its data folder, so that a volume keeps them. */
export function readStore(files: FileSystem): ReadonlyArray<Stored> {
  const kept = recall(files, path)
  return Array.isArray(kept) ? kept.filter((one) => one?.document) : []
}

export const writeStore = (files: FileSystem, all: ReadonlyArray<Stored>): void => keep(files, path, all)

export const hasStore = (files: FileSystem): boolean => files.find(path) !== undefined
