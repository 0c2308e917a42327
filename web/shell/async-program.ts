import type { Cli } from "../../cli/cli.ts"
import { CliError } from "../../client/errors.ts"
import { textOf } from "../../core/files/bytes.ts"
import type { Program, Run } from "../../sim/docker/kernel/process.ts"
import { signals } from "../../sim/docker/kernel/signals.ts"
import { Terminal } from "../../sim/docker/kernel/terminal.ts"
import { type Keyboard, makeConsole } from "./console.ts"

/** What a command has of its process. */
export interface Streams
  extends Pick<Cli, "out" | "err" | "isTerminal" | "columns" | "env" | "cwd" | "stdin" | "console" | "onInterrupt"> {
  /** A signal has ended the process: nobody waits for the command any more. */
  readonly hasEnded: () => boolean
}

export type AsyncCommand = (args: ReadonlyArray<string>, streams: Streams) => Promise<number>

/**
 * Makes a program of the simulated kernel of a command that awaits promises, so that pipes, redirections and signals work for it. The command queues
 * its system calls, and the process makes them. `schedule` has the kernel run soon.
 */
export const asyncProgram = (command: AsyncCommand, schedule: () => void, keyboard: Keyboard): Program =>
  function* (process, args) {
    const calls: Array<Run<void>> = []
    const interrupts = new Set<() => void>()
    let exitCode: number | undefined
    const interrupt = () => {
      for (const act of [...interrupts]) queueMicrotask(act)
    }
    const hasEnded = () => process.exitCode !== undefined
    const queue = (call?: Run<void>): void => {
      if (call && !hasEnded()) calls.push(call)
      process.wake()
      schedule()
    }
    const stdin = process.descriptors.get(0)
    const columns = process.terminal?.columns ?? 80
    // Not among the calls: output must flow while the command waits for input.
    const readers: Array<(data: Buffer) => void> = []
    const read = () =>
      new Promise<Buffer>((resolve) => {
        readers.push(resolve)
        queue()
      })
    function* serveReader(): Run<void> {
      const data = stdin ? stdin.take(65_536) : ""
      if (data === undefined) yield* process.poll([process.descriptor(0)])
      else readers.shift()?.(Buffer.from(data, "latin1"))
    }
    function* readAll(resolve: (data: Buffer) => void): Run<void> {
      resolve(Buffer.from(yield* process.readAll(), "latin1"))
    }
    const writer = (fd: number) => (data: string | Uint8Array) =>
      queue(process.write(Buffer.from(data).toString("latin1"), fd))
    const { onEnd } = process
    process.onEnd = (code) => {
      interrupt()
      onEnd?.(code)
    }
    const streams: Streams = {
      out: writer(1),
      err: writer(2),
      isTerminal: process.descriptors.get(1) instanceof Terminal,
      columns,
      env: Object.fromEntries(Array.from(process.env, (pair) => pair.map(textOf))),
      cwd: textOf(process.directory),
      stdin: (limit) => (limit === 0 ? read() : new Promise((resolve) => queue(readAll(resolve)))),
      console: makeConsole(read, stdin instanceof Terminal ? keyboard : undefined, columns),
      hasEnded,
      onInterrupt(act) {
        interrupts.add(act)
        process.handlers.set(signals.INT, "catch")
        return () => {
          interrupts.delete(act)
          if (interrupts.size === 0) process.handlers.delete(signals.INT)
        }
      },
    }
    void command(args.map(textOf), streams)
      .catch((error: Error) => {
        if (error.message !== "") streams.err(`${error.message}\n`)
        return error instanceof CliError ? error.exitCode : 1
      })
      .then((code) => {
        exitCode = code
        queue()
      })
    for (;;) {
      if (process.pending.splice(0).length > 0) {
        interrupt()
        // The second ctrl-C ends it in any case: there is no other terminal to kill it from.
        process.handlers.delete(signals.INT)
      }
      const call = calls.shift()
      if (call) yield* call
      else if (exitCode !== undefined) return exitCode
      else if (readers.length > 0) yield* serveReader()
      else yield undefined
    }
  }
