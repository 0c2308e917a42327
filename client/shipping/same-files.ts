import { diffIdOf, isUnread, type ShippedImage, type ShippedLayer } from "../../core/model/shipped-image.ts"
import { runPatchJob } from "../api/shipping.ts"
import { CliError } from "../errors.ts"
import type { LocalImage } from "./local-image.ts"
import type { UploadOptions } from "./upload.ts"

/**
 * A kept image, if it differs from the local one only in times and history. A manager reads the layers that have no
 * fingerprint yet, but only if nothing else tells the images apart. The result has those fingerprints, so that its
 * announcement stores them.
 */
export async function withSameFiles(
  { image, fingerprintWith }: LocalImage,
  kept: ShippedImage,
  options: UploadOptions,
): Promise<ShippedImage | undefined> {
  if (kept.Fingerprint === image.Fingerprint) return kept
  if (kept.Layers.length !== image.Layers.length || fingerprintWith?.(kept.Layers) !== kept.Fingerprint)
    return undefined

  const pairs = kept.Layers.map((old, at) => ({ at, old, own: image.Layers[at] ?? old }))
  const open = pairs.filter(({ old, own }) => diffIdOf(old) !== diffIdOf(own) && old.Fingerprint !== own.Fingerprint)
  if (open.some(({ old, own }) => !isUnread(old) && !isUnread(own))) return undefined

  const Layers = [...kept.Layers]
  for (const { at, old, own } of open.sort((a, b) => a.old.Size - b.old.Size)) {
    const Fingerprint = await readFingerprint(old, kept, options)
    if (Fingerprint === undefined || Fingerprint !== (await readFingerprint(own, kept, options))) return undefined
    Layers[at] = { ...old, Fingerprint }
  }
  return { ...kept, Layers, Fingerprint: fingerprintWith(Layers) }
}

/** The fingerprint of a layer's files. Undefined if the managers cannot read it, as after an interrupted upload. */
async function readFingerprint(
  layer: ShippedLayer,
  { Name }: ShippedImage,
  { manager, signal }: UploadOptions,
): Promise<string | undefined> {
  if (!isUnread(layer)) return layer.Fingerprint
  const body = { Image: Name, Layers: [layer], AsFingerprints: true }
  try {
    return (await runPatchJob(manager, "index", { body, ...(signal && { signal }) }))?.indexes?.[0]
  } catch (error) {
    signal?.throwIfAborted()
    if (error instanceof CliError) return undefined
    throw error
  }
}
