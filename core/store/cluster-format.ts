// A cluster gets a format of the store when all its managers can read it, and keeps it from then on.

import { features, type StoredFeature } from "../model/features.ts"
import type { Reader } from "./reader.ts"

function hasFormatOf(reader: Reader, feature: StoredFeature): boolean {
  for (const cluster of reader.all("clusters")) return (cluster.StoreFormat ?? 1) >= features[feature].format
  return false
}

/** Whether the history and the revisions of services may be written. */
export const recordsHistory = (reader: Reader): boolean => hasFormatOf(reader, "history")

export const recordsVolumes = (reader: Reader): boolean => hasFormatOf(reader, "volumes")

/** Whether the tables "releases" and "images" may be written. */
export const keepsReleases = (reader: Reader): boolean => hasFormatOf(reader, "releases")

/** Whether compressed layers may be stored. A cluster gets this format only with its first one. */
export const storesCompressedLayers = (reader: Reader): boolean => hasFormatOf(reader, "compressed-layers")
