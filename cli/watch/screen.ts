import { colourDepth, showsUnicode } from "./ansi.ts"
import { followLines, type PageOptions } from "./lines.ts"
import type { ScreenOptionsWithSource, StartOptions, WatchIo } from "./options.ts"

/**
 * Shows a cluster live: full-screen on a terminal, otherwise the overview followed by lines. Rejects if the first
 * status fails.
 */
export async function startScreen(options: StartOptions, io: WatchIo): Promise<ScreenOptionsWithSource> {
  if (!io.isTTY) return startLines(options, io)
  const { liveScreen } = await import("./live.ts")
  return liveScreen(options, io)
}

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const

function startLines(options: StartOptions, io: WatchIo): ScreenOptionsWithSource {
  const controller = new AbortController()
  const stop = () => controller.abort()
  const quit = () => {
    if (controller.signal.aborted) return
    stop()
    options.onQuit?.()
  }
  for (const signal of signals) process.on(signal, quit)
  // An error of stdout means that the pipe is closed, so nobody reads any more.
  io.stdout.on("error", quit)
  const following = followLines({
    ...options,
    ...pageOptions(io),
    write: (text) => io.stdout.write(text),
    signal: controller.signal,
    onError: (error) => io.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`),
  })
  const done = following.finally(() => {
    for (const signal of signals) process.off(signal, quit)
  })
  return { done, stop }
}

/** Width and style of text output. The width comes from the terminal, COLUMNS, or a default. */
export function pageOptions(io: WatchIo): PageOptions {
  const fromEnv = Number(io.env.COLUMNS)
  const columns =
    io.columns || (io.isTTY && io.stdout.columns) || (Number.isInteger(fromEnv) && fromEnv > 0 ? fromEnv : 100)
  return { columns, depth: colourDepth(io.env, io.isTTY), unicode: showsUnicode(io.env) }
}
