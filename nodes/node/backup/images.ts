import { type ImageRecord, isBatch, shippedImagesOf } from "../../../core/model/shipped-image.ts"
import { isTerminal } from "../../../core/model/task.ts"
import { isToRun } from "../../../core/model/task-state.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"

/** Whether a task that runs, or is about to, needs a shipped image. */
export const isRunBy = (reader: Reader, image: string): boolean =>
  [...reader.all("tasks")].some(
    (task) =>
      isToRun(task.DesiredState) &&
      !isTerminal(task.Status.State) &&
      shippedImagesOf(specOf(reader, task)).includes(image),
  )

/** The images that belong in a backup. One whose upload never ended has nothing to restore, unless a task needs it. */
export const imagesToBackUp = (reader: Reader): ReadonlyArray<ImageRecord> =>
  [...reader.all("images")].filter((record) => !isBatch(record) && (!record.IsAwaited || isRunBy(reader, record.ID)))
