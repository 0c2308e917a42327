// A release that is committed while its images are still being uploaded, so that nodes load what has arrived.

import { minutes } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { type ImageRecord, imageFormat, shippedImagesOf } from "../../../core/model/shipped-image.ts"
import type { ReleaseRecord, ServiceFailure, Trial } from "../../../core/model/stack.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { replicationOf } from "../controlapi/images.ts"
import { outcomeWith, setOutcome } from "./records.ts"

const imagesOf = (specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> => [
  ...new Set(specs.flatMap(({ TaskTemplate }) => shippedImagesOf(TaskTemplate))),
]

/** Whether a deploy may name images that are only announced. That takes nothing away from a stack without services. */
export const mayPrecedeUpload = (reader: Reader, stack: string, specs: ReadonlyArray<ServiceSpec>): boolean =>
  reader.find("services", "stack", stack).length === 0 && imagesOf(specs).every((name) => reader.get("images", name))

/** Marks the images of these services that no majority of the managers has yet. */
export function markAwaited(tx: Transaction, specs: ReadonlyArray<ServiceSpec>): void {
  for (const name of imagesOf(specs)) {
    const record = tx.get("images", name)
    if (record && !replicationOf(tx, name).IsHeld)
      tx.update("images", { ...record, Format: imageFormat, IsAwaited: true })
  }
}

const awaitedImages = (reader: Reader, specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<ImageRecord> =>
  imagesOf(specs).flatMap((name) => {
    const record = reader.get("images", name)
    return record?.IsAwaited && !replicationOf(reader, name).IsHeld ? record : []
  })

/** The names of those services whose images are still being uploaded. */
export const awaitingUpload = (reader: Reader, specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> =>
  specs.flatMap((spec) => (awaitedImages(reader, [spec]).length > 0 ? spec.Name : []))

/** A trial whose deadline begins only when the images of these services have been uploaded. */
export function afterUpload(tx: Transaction, specs: ReadonlyArray<ServiceSpec>, trial: Trial): Trial {
  const { Deadline, TimeoutAfterUpload_ms: _, ...rest } = trial
  if (awaitedImages(tx, specs).length === 0) return { ...rest, ...(Deadline !== undefined && { Deadline }) }
  return { ...rest, TimeoutAfterUpload_ms: Deadline === undefined ? 0 : Deadline - tx.steadyTime }
}

/**
 * Starts the deadline of a release whose upload has ended, or fails one whose upload has stopped. Returns how long that
 * upload may still be silent.
 */
export function watchUpload(tx: Transaction, record: ReleaseRecord): number | undefined {
  const { TimeoutAfterUpload_ms: timeout_ms, ...trial } = record.Trial
  if (timeout_ms === undefined) return undefined
  const awaited = awaitedImages(tx, record.Services)
  if (awaited.length === 0) {
    const Trial = { ...trial, ...(timeout_ms > 0 && { Deadline: tx.steadyTime + timeout_ms }) }
    tx.update("releases", { ...record, Trial })
    return undefined
  }
  if (record.Release.Outcome?.State !== "deploying") return undefined

  // A client uploads one image after the other, and announces each again while it makes progress.
  const keptUntil = Math.max(...imagesOf(record.Services).map((name) => tx.get("images", name)?.KeptUntil ?? 0))
  const left_ms = keptUntil - limits.uploadKept_ms + limits.uploadSilence_ms - tx.steadyTime
  if (left_ms > 0) return left_ms
  const Reason = `the upload of its image has made no progress for ${limits.uploadSilence_ms / minutes(1)} minutes: deploy again`
  const failures = awaitingUpload(tx, record.Services).map(
    (Name): ServiceFailure => ({ Name, Verdict: "timed out", Reason }),
  )
  setOutcome(tx, record, outcomeWith("failed", failures))
  return undefined
}
