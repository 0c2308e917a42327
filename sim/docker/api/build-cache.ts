import * as Effect from "effect/Effect"
import type { ApiError } from "../../../core/errors.ts"
import { askImages } from "./image-request.ts"
import type { LocalEngine } from "./local-engine.ts"

/** A record of the build cache, as GET /system/df lists it. */
export interface CacheRecord {
  readonly ID: string
  readonly Parents: ReadonlyArray<string>
  readonly Type: string
  readonly Description: string
  readonly InUse: boolean
  /** Whether an image has the same layer. */
  readonly Shared: boolean
  /** Bytes of the step's own layer. */
  readonly Size: number
  readonly CreatedAt: string
  readonly LastUsedAt: string
  readonly UsageCount: number
}

const shortId = (image: string): string => image.slice(7, 32)

export function cacheRecords(engine: LocalEngine): ReadonlyArray<CacheRecord> {
  const cache = engine.buildCache()
  const ids = new Set(cache.map(({ Id }) => Id))
  const layers = new Set(engine.images().flatMap(({ Layers }) => Layers.map(({ DiffID }) => DiffID)))
  return cache.map(({ Id, Parent, Created, Layers, File }) => {
    const { comment = "", empty_layer } = File.history?.at(-1) ?? {}
    const own = empty_layer ? undefined : Layers.at(-1)
    return {
      ID: shortId(Id),
      Parents: ids.has(Parent) ? [shortId(Parent)] : [],
      Type: "regular",
      Description: comment,
      InUse: false,
      Shared: own !== undefined && layers.has(own.DiffID),
      Size: own?.Size ?? 0,
      CreatedAt: Created,
      LastUsedAt: Created,
      UsageCount: 1,
    }
  })
}

/** How many steps are kept for later builds. */
const steps_max = 1_000

/** Removes the oldest steps when there are too many. */
export const trimBuildCache = (engine: LocalEngine): Effect.Effect<void, ApiError> =>
  Effect.gen(function* () {
    const surplus = engine.buildCache().length - steps_max
    // Only a step that nothing was built on can be removed. Its parents are removed by a later call.
    for (const { Id } of engine.buildCache().slice(0, Math.max(0, surplus)))
      yield* askImages(engine, { op: "remove-image", id: Id })
  })

/** Removes the records that no image shares, or `all` of them. Returns those that were removed. */
export const pruneBuildCache = (
  engine: LocalEngine,
  all: boolean,
): Effect.Effect<ReadonlyArray<CacheRecord>, ApiError> =>
  Effect.gen(function* () {
    const records = new Map(cacheRecords(engine).map((record) => [record.ID, record]))
    // Steps are removed before those that they were built on.
    for (const { Id } of engine.buildCache().toReversed())
      if (all || !records.get(shortId(Id))?.Shared) yield* askImages(engine, { op: "remove-image", id: Id })
    const left = new Set(engine.buildCache().map(({ Id }) => shortId(Id)))
    return [...records.values()].filter(({ ID }) => !left.has(ID))
  })
