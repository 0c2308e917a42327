import type { LogOutput, LogSource } from "../../client/compose/monitor.ts"
import { warn } from "../../client/compose/report.ts"
import { unless } from "../../client/compose/state.ts"
import { at, type Query } from "../../client/engine-client.ts"
import { ResponseError } from "../../client/errors.ts"
import { branchOf } from "../../client/interruptible.ts"
import { frames } from "../../client/stream.ts"
import { lineWriter } from "../../client/tasks/output.ts"
import { type EngineProject, scopedName } from "../../compose/engine/project.ts"
import type { Cli } from "../cli.ts"
import { drawn } from "../written.ts"

const newline = 0x0a
const colours = [36, 33, 32, 35, 34, 96, 93, 92, 95, 94]

export interface OutputStyle {
  readonly noPrefix: boolean
  readonly hasColours: boolean
  readonly timestamps: boolean
  /** Whether what was written to standard error goes to standard output, too. */
  readonly isMerged?: boolean
}

/** Prints the output of a project's containers, each line after its container's name. */
export class LogPrinter implements LogOutput {
  readonly #cli: Cli
  readonly #project: EngineProject
  readonly #style: OutputStyle
  /** The containers' short names, in the order of their colours. */
  readonly #names: Array<string>
  /** The time of the last printed line, by container and stream. A log that is opened again may repeat it. */
  readonly #printed = new Map<string, string>()
  #width: number

  constructor(cli: Cli, project: EngineProject, containers: ReadonlyArray<LogSource>, style: OutputStyle) {
    this.#cli = cli
    this.#project = project
    this.#style = style
    this.#names = containers.map((one) => this.shortName(one))
    this.#width = Math.max(0, ...this.#names.map(({ length }) => length))
  }

  /** A container's name without the project's, such as "web-1". One with a custom name keeps it. */
  shortName({ name, service, number }: LogSource): string {
    return name === scopedName(this.#project, service, number) ? name.slice(this.#project.name.length + 1) : name
  }

  #prefix(source: LogSource, mark = ""): string {
    if (this.#style.noPrefix) return ""
    const name = this.shortName(source)
    if (!this.#names.includes(name)) this.#names.push(name)
    this.#width = Math.max(this.#width, name.length + mark.length)
    const prefix = `${(name + mark).padEnd(this.#width)}  | `
    return this.#style.hasColours
      ? `\x1b[${colours[this.#names.indexOf(name) % colours.length]}m${prefix}\x1b[0m`
      : prefix
  }

  hookLine(source: LogSource, line: string): void {
    this.#cli.out(drawn(`${this.#prefix(source, " ->")}${line}\n`))
  }

  status(source: LogSource, status: string): void {
    this.#cli.out(`${this.shortName(source)} ${status}\n`)
  }

  /** Prints a container's log until it ends or the signal aborts. A container that is gone has none. */
  async log(source: LogSource, isTerminal: boolean, query: Query, signal: AbortSignal): Promise<void> {
    const body = this.#cli.engine.stream(at("containers", source.id, "/logs"), {
      query: { ...query, stdout: 1, stderr: 1, timestamps: 1 },
      signal: branchOf(signal),
    })
    try {
      await unless([404, 409], this.print(source, body, isTerminal, true))
    } catch (error) {
      if (!(error instanceof ResponseError) || error.status !== 501) throw error
      warn(this.#cli, [`Can't retrieve logs for "${source.name}": ${error.message}`])
    }
  }

  /** When the last message in a container's log was written, in milliseconds; 0 if that is not known. */
  async endOfLog({ id }: LogSource, isTerminal: boolean, signal: AbortSignal): Promise<number> {
    const query = { tail: 1, stdout: 1, stderr: 1, timestamps: 1 }
    const read = async (): Promise<number> => {
      const chunks: Array<Buffer> = []
      const body = this.#cli.engine.stream(at("containers", id, "/logs"), { query, signal: branchOf(signal) })
      if (isTerminal) for await (const chunk of body) chunks.push(chunk)
      else for await (const { data } of frames(body)) chunks.push(data)
      return Date.parse(String(Buffer.concat(chunks)).split(" ", 1).join())
    }
    return (await unless([404, 409, 501], read())) || 0
  }

  /**
   * Prints a stream of logs or attach, which may have colours of its own. With `isStamped`, each message begins with
   * its time.
   */
  async print(source: LogSource, body: AsyncIterable<Buffer>, isTerminal: boolean, isStamped: boolean): Promise<void> {
    const writerTo = (stream: "out" | "err") => {
      const key = `${source.id} ${stream}`
      const before = this.#printed.get(key) ?? ""
      return lineWriter((line) => {
        const stamp = isStamped ? line.slice(0, line.indexOf(" ") + 1) : ""
        if (isStamped && stamp <= before) return
        if (isStamped) this.#printed.set(key, stamp)
        // The engine cuts a long line into messages, each with the same time.
        const message = line.replaceAll(stamp, "").replace(/\r$/, "")
        this.#cli[this.#style.isMerged ? "out" : stream](
          drawn(`${this.#prefix(source)}${this.#style.timestamps ? stamp : ""}${message}\n`),
        )
      })
    }
    const [out, err] = [writerTo("out"), writerTo("err")]
    const unfinished = new Set<string>()
    if (isTerminal) for await (const chunk of body) out.write(chunk)
    else
      for await (const { output, data } of frames(body)) {
        // A line that one run has left unfinished goes on with the first message of the next.
        const text = isStamped && unfinished.has(output) ? data.subarray(data.indexOf(" ") + 1) : data
        ;(output === "stderr" ? err : out).write(text)
        if (data.at(-1) === newline) unfinished.delete(output)
        else unfinished.add(output)
      }
    out.end()
    err.end()
  }
}
