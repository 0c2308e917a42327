import type { Duplex } from "node:stream"

/**
 * Pipes two connections into each other. Each direction has the other's back-pressure and its own end (a half close).
 * When one connection breaks, so does the other. With `idle_ms`, both are closed when no data has moved for that long.
 */
export function joinStreams(a: Duplex, b: Duplex, idle_ms?: number): void {
  oneWay(a, b)
  oneWay(b, a)
  if (idle_ms !== undefined) closeWhenIdle([a, b], idle_ms)
}

function oneWay(from: Duplex, to: Duplex): void {
  from.pipe(to)
  from.on("error", () => to.destroy())
  from.on("close", () => {
    // If `from` closed without an end, `to` is destroyed, because its peer cannot know that nothing more comes.
    if (!from.readableEnded || to.writableFinished) to.destroy()
    // After a clean end, the data of `from` may still be on its way, so `to` finishes first.
    else to.once("finish", () => to.destroy())
  })
}

function closeWhenIdle(streams: ReadonlyArray<Duplex>, idle_ms: number): void {
  let last = performance.now()
  const watch = setInterval(
    () => {
      const isIdle = performance.now() - last >= idle_ms
      if (isIdle) for (const stream of streams) stream.destroy()
      if (isIdle || streams.every((stream) => stream.closed)) clearInterval(watch)
    },
    Math.max(idle_ms / 4, 10),
  )
  watch.unref()
  for (const stream of streams) {
    stream.on("data", () => {
      last = performance.now()
    })
  }
}
