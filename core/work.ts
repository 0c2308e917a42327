/**
 * A long computation, which yields wherever it may be paused. It may yield how many items it has done, which is 1 by
 * default.
 */
export type Work<A> = Generator<number | undefined, A, void>

/** Runs a computation to its end without pausing. */
export function complete<A>(work: Work<A>): A {
  for (;;) {
    const step = work.next()
    if (step.done) return step.value
  }
}

/** Calls `act` for each item, and yields after each. */
export function* each<A>(items: Iterable<A>, act: (item: A) => unknown): Work<void> {
  for (const item of items) {
    act(item)
    yield
  }
}

export const itemsPerYield = 16

/**
 * Like `each`, for actions that cost less than a yield, which passes through every generator up to the outermost. It does
 * not yield for a few items, so a loop around it must.
 */
export function* scan<A>(items: Iterable<A>, act: (item: A) => unknown): Work<void> {
  let count = 0
  for (const item of items) {
    act(item)
    if (++count < itemsPerYield) continue
    yield count
    count = 0
  }
}

export function* collect<A>(items: Iterable<A>): Work<Array<A>> {
  const all: Array<A> = []
  yield* scan(items, (item) => all.push(item))
  return all
}

/** How many texts are sorted or merged between two yields. */
const run_texts = 16

/** A merge sort that can pause. The order is that of `Array.prototype.sort`. */
export function* sortTexts(texts: ReadonlyArray<string>): Work<ReadonlyArray<string>> {
  if (texts.length <= run_texts) return texts.toSorted()
  const left = yield* sortTexts(texts.slice(0, texts.length >> 1))
  const right = yield* sortTexts(texts.slice(texts.length >> 1))
  const merged: Array<string> = []
  for (let i = 0, j = 0; i + j < texts.length; ) {
    const isLeft = j === right.length || (i < left.length && (left[i] ?? "") <= (right[j] ?? ""))
    if (merged.push((isLeft ? left[i++] : right[j++]) ?? "") % run_texts === 0) yield
  }
  return merged
}
