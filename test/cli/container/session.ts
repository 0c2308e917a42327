import { PassThrough } from "node:stream"
import { setTimeout as delay } from "node:timers/promises"
import type { Cli } from "../../../cli/cli.ts"
import { main } from "../../../cli/run.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { eventually } from "../../support/eventually.ts"

export interface Ran {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** A `drydock` command in this process, with a console that the test operates. */
export class Session {
  readonly input = new PassThrough()
  readonly ended: Promise<Ran>
  readonly #stdout: Array<Buffer> = []
  readonly #resized = new Set<() => void>()
  #size = { rows: 30, columns: 100 }
  #stderr = ""
  interrupt = (): void => {}
  /** After its first piece of output, the reader takes more once this resolves. */
  reader: Promise<void> = Promise.resolve()

  constructor(host: string, args: ReadonlyArray<string>, { isTerminal = false } = {}) {
    const out: Cli["out"] = (data) => void this.#stdout.push(Buffer.from(data))
    const err: Cli["err"] = (data) => {
      this.#stderr += Buffer.from(data).toString()
    }
    const cli: Cli = {
      engine: httpEngine(host, "test"),
      host,
      out,
      err,
      drained: async () => (this.#stdout.length > 0 ? await this.reader : undefined),
      isTerminal,
      columns: 100,
      env: { DOCKER_CONFIG: "/nonexistent" },
      cwd: "/",
      stdin: async () => Buffer.alloc(0),
      now: Date.now,
      sleep: (span_ms) => delay(span_ms),
      onInterrupt: (act) => {
        this.interrupt = act
        return () => {}
      },
      console: {
        isTerminal,
        open: () => this.input,
        close: () => {},
        size: () => this.#size,
        onResize: (act) => {
          this.#resized.add(act)
          return () => this.#resized.delete(act)
        },
      },
    }
    this.ended = main(args, { out, err, connect: () => cli }).then((code) => ({
      code,
      stdout: this.output.toString(),
      stderr: this.#stderr,
    }))
  }

  get output(): Buffer {
    return Buffer.concat(this.#stdout)
  }

  resize(rows: number, columns: number): void {
    this.#size = { rows, columns }
    for (const act of this.#resized) act()
  }

  async shows(text: string): Promise<void> {
    const context = () => `${this.output}${this.#stderr}`
    await eventually(`the output has ${text}`, () => this.output.includes(text), { context })
  }
}

/** Runs a command to its end. */
export function drydockAt(host: string, args: ReadonlyArray<string>, input: string | Buffer = ""): Promise<Ran> {
  const session = new Session(host, args)
  session.input.end(input)
  return session.ended
}

/** An `exec -i SERVICE cat` that has echoed its first line. */
export async function openCat(host: string, name: string): Promise<Session> {
  const session = new Session(host, ["exec", "-i", name, "cat"])
  session.input.write("first\n")
  await session.shows("first\n")
  return session
}
