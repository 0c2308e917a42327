import type { Node } from "../model/node.ts"
import { compressedLayersFeature } from "../model/shipped-image.ts"
import { releasesFeature } from "../model/stack.ts"
import { volumesFeature } from "../model/volume.ts"
import type { Reader } from "./reader.ts"

/** The format of the store with the tables that 0.4.0 added, and the first release that reads it. */
export const secondFormat = { format: 2, release: "0.4.0" } as const

/**
 * Whether the tables of format 2 may be written. A cluster gets that format when all its managers can read it, and keeps
 * it from then on.
 */
export function hasSecondFormat(reader: Reader): boolean {
  for (const cluster of reader.all("clusters")) return (cluster.StoreFormat ?? 1) >= secondFormat.format
  return false
}

/** Whether a release reads format 2. False if the release is not known. */
export function readsSecondFormat(release: string | undefined): boolean {
  const [major = 0, minor = 0] = (release ?? "").split(".").map(Number)
  return major > 0 || minor >= 4
}

/** The format with the table "volumes". Early builds of 0.4.0 do not read it, so nodes announce whether they do. */
export const thirdFormat = 3

export function hasThirdFormat(reader: Reader): boolean {
  for (const cluster of reader.all("clusters")) return (cluster.StoreFormat ?? 1) >= thirdFormat
  return false
}

export const readsThirdFormat = ({ Features = [] }: Node): boolean => Features.includes(volumesFeature)

/** The format with the tables "releases" and "images", and the first release of Drydock that reads it. */
export const fourthFormat = { format: 4, release: "0.5.0" } as const

export function keepsReleases(reader: Reader): boolean {
  for (const cluster of reader.all("clusters")) return (cluster.StoreFormat ?? 1) >= fourthFormat.format
  return false
}

export const readsFourthFormat = ({ Features = [] }: Node): boolean => Features.includes(releasesFeature)

/** The format in which shipped images may have compressed layers. A cluster gets it with the first such image. */
export const fifthFormat = { format: 5, release: "0.8.0" } as const

export function hasFifthFormat(reader: Reader): boolean {
  for (const cluster of reader.all("clusters")) return (cluster.StoreFormat ?? 1) >= fifthFormat.format
  return false
}

export const readsFifthFormat = ({ Features = [] }: Node): boolean => Features.includes(compressedLayersFeature)
