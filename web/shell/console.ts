import { Readable } from "node:stream"
import type { Console } from "../../cli/cli.ts"

/** Passes every key to `onKeys`, Ctrl-C too, until the returned function is called. */
export type Keyboard = (onKeys: (keys: string) => void) => () => void

/** A command's standard input. `read` resolves with no bytes at the end. `keyboard` is undefined for a pipe. */
export function makeConsole(read: () => Promise<Buffer>, keyboard: Keyboard | undefined, columns: number): Console {
  const input: Readable = new Readable({
    highWaterMark: 0,
    read: () => void read().then((data) => input.push(data.length > 0 ? data : null)),
  })
  let release = (): void => {}
  return {
    isTerminal: keyboard !== undefined,
    open(isRaw) {
      if (!isRaw || keyboard === undefined) return input
      const raw = new Readable({ read() {} })
      release = keyboard((keys) => raw.push(keys))
      return raw
    },
    close: () => release(),
    size: () => ({ rows: 24, columns }),
    onResize: () => () => {},
  }
}
