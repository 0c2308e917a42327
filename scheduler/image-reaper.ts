import { earliest, type Instant } from "../core/instant.ts"
import { shippedImagesOf } from "../core/model/shipped-image.ts"
import type { TaskSpec } from "../core/model/task-spec.ts"
import type { Reader } from "../core/store/reader.ts"
import type { TableName } from "../core/store/tables.ts"
import { each, scan, type Work } from "../core/work.ts"
import type { ControlLoop, CycleInput } from "./loop.ts"

const watchedTables: ReadonlySet<TableName> = new Set(["images", "services", "specs", "revisions", "releases"])

/** How long changes are gathered before a scan, which reads every spec. */
const scanDelay_ms = 60_000

/**
 * Deletes the records of shipped images that nothing refers to any more. Each manager then deletes their chunks, and
 * each node its copy.
 */
export class ImageReaper implements ControlLoop {
  readonly name = "image reaper"
  #scanAt: Instant | undefined;

  *turn({ now, tx, changes, first }: CycleInput): Work<void> {
    if (tx.count("images") > 0 && (first || changes.some(({ table }) => watchedTables.has(table))))
      this.#scanAt = earliest(this.#scanAt, now + scanDelay_ms)
    if (this.#scanAt === undefined || now < this.#scanAt) return
    this.#scanAt = undefined
    const named = yield* namedImages(tx)
    yield* each([...tx.all("images")], ({ ID, KeptUntil }) => {
      if (named.has(ID)) return
      const left_ms = KeptUntil - tx.steadyTime
      if (left_ms <= 0) tx.delete("images", ID)
      else this.#scanAt = earliest(this.#scanAt, now + Math.max(left_ms, scanDelay_ms))
    })
  }

  nextWake(): Instant | undefined {
    return this.#scanAt
  }
}

/** The shipped images that are in use: by services, by tasks, and by every spec that a rollback can return to. */
export function* namedImages(reader: Reader): Work<ReadonlySet<string>> {
  const named = new Set<string>()
  const add = (spec: TaskSpec | undefined): void => {
    for (const name of shippedImagesOf(spec)) named.add(name)
  }
  yield* scan(reader.all("services"), ({ Spec, PreviousSpec }) => {
    add(Spec.TaskTemplate)
    add(PreviousSpec?.TaskTemplate)
  })
  yield* scan(reader.all("specs"), ({ Spec }) => add(Spec))
  yield* scan(reader.all("revisions"), ({ Spec }) => add(Spec.TaskTemplate))
  for (const { Services } of reader.all("releases")) yield* each(Services, ({ TaskTemplate }) => add(TaskTemplate))
  return named
}
