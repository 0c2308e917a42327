import type { Duplex } from "node:stream"

/**
 * Lets two connections speak to each other, each direction with the other's back-pressure and an end of its own (a half close).
 * When one breaks, so does the other; with `idle_ms`, both do when nothing moved for that long.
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
    // Closed without an end of its own: the other end cannot know that nothing more comes.
    if (!from.readableEnded || to.writableFinished) to.destroy()
    // What it said before it closed is still on its way.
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
