import type { Cli } from "../cli.ts"
import { drawn } from "../written.ts"

interface Progress {
  readonly update: (done: number, all: number) => void
  readonly stop: () => void
}

/**
 * Shows progress: on a terminal as one line that is erased at the end, elsewhere as a line every ten seconds. It uses a
 * timer, because one run may take minutes.
 */
export function showProgress(cli: Pick<Cli, "isTerminal" | "err">): Progress {
  const interval_s = cli.isTerminal ? 1 : 10
  let elapsed_s = 0
  let state = "0 of 1 done"
  const timer = setInterval(() => {
    elapsed_s += interval_s
    cli.err(cli.isTerminal ? drawn(`\r${state} (${elapsed_s} s)\x1b[K`) : `${state}\n`)
  }, interval_s * 1_000)
  return {
    update(done, all) {
      state = `${done} of ${all} done`
    },
    stop() {
      clearInterval(timer)
      if (cli.isTerminal) cli.err(drawn("\r\x1b[K"))
    },
  }
}
