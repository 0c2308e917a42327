// The modification times of shipped files. Caches compare them with their own, so each change must give a file a later
// time. They are stored beside a files image, because a rollback returns to the same image with other times.
import { createHash } from "../../platform/crypto.ts"

/** A run of consecutive entries in a listing that have the same time, in seconds. */
export interface TimeRun {
  readonly Count: number
  readonly Time: number
}

/** What a files image contains, sorted by name. */
export interface FileListing {
  /** For each entry, `digest_chars` characters of a hash of its name and content. */
  readonly Digests: string
  /** The entries' times in the image, which come from the checkout. */
  readonly Times: ReadonlyArray<TimeRun>
}

/** The times of a listing's entries, in its order. An entry with `ownTime` keeps the time that it has in the image. */
export type FileTimes = ReadonlyArray<TimeRun>

export interface MountTimes {
  readonly target: string
  readonly times: FileTimes
}

export const ownTime = 0
export const digest_chars = 8

/** The next whole second after this time. Many programs compare only whole seconds. */
export const secondAfter = (time_ms: number): number => Math.floor(time_ms / 1_000) + 1

export interface ListedEntry {
  /** The entry's name, as bytes in latin1. */
  readonly name: string
  readonly type: string
  /** The data of a file, the target of a link, or the names in a folder. */
  readonly content: string
  readonly time_ms: number
}

export function listingOf(entries: ReadonlyArray<ListedEntry>): FileListing {
  const sorted = entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const digests = sorted.map(({ name, type, content }) =>
    createHash("sha256")
      .update(Buffer.from(`${name}\0${type}\0${content}`, "latin1"))
      .digest("base64")
      .slice(0, digest_chars),
  )
  return { Digests: digests.join(""), Times: runsOf(sorted.map(({ time_ms }) => Math.floor(time_ms / 1_000))) }
}

function runsOf(times: ReadonlyArray<number>): FileTimes {
  const runs: Array<{ Count: number; Time: number }> = []
  for (const Time of times) {
    const last = runs.at(-1)
    if (last?.Time === Time) last.Count++
    else runs.push({ Count: 1, Time })
  }
  return runs
}

/** The times of the first `count` entries. */
export function timesIn(runs: FileTimes, count: number): ReadonlyArray<number> {
  const times = new Array<number>(count).fill(ownTime)
  let at = 0
  for (const { Count, Time } of runs) {
    times.fill(Time, at, at + Count)
    at += Count
  }
  return times
}

export interface TimedFiles {
  /** The image's listing. Releases before 0.7.0 shipped none. */
  readonly listing: FileListing | undefined
  /** The times that containers see, or undefined if all files have the image's. */
  readonly times: FileTimes | undefined
}

/** Each entry's digest, its time in the image, and the one that containers see. */
function entriesIn(listing: FileListing, times: FileTimes = []) {
  const count = listing.Digests.length / digest_chars
  const given = timesIn(times, count)
  return timesIn(listing.Times, count).map((own, at) => ({
    digest: listing.Digests.slice(at * digest_chars, (at + 1) * digest_chars),
    own,
    seen: given[at] || own,
  }))
}

/**
 * The times of `next` when it replaces `previous`. An entry that differs, or is not known to be the same, gets `now`.
 */
export function timesAfter(previous: TimedFiles, next: TimedFiles, now: number): FileTimes {
  if (previous.listing === undefined || next.listing === undefined) return [{ Count: 2 ** 31, Time: now }]
  const before = new Map(entriesIn(previous.listing, previous.times).map(({ digest, seen }) => [digest, seen]))
  const times = entriesIn(next.listing, next.times).map(({ digest, own, seen }) => {
    const kept = before.get(digest)
    if (kept === undefined) return now
    // Take the later time, because another service may have come to these files from a release in which this entry
    // differed.
    const time = next.times ? Math.max(kept, seen) : kept
    return time === own ? ownTime : time
  })
  return runsOf(times)
}
