import { spawn } from "node:child_process"
import { hang_ms } from "./eventually.ts"

/** A command as somebody types it, and what it prints. */
export interface Exchange {
  readonly command: string
  readonly output: string
}

/** Reads lines like `$ docker ps`, those that go on with `> `, and what follows them. Other text is a remark: it ends at the next empty line or command. */
export function parseTranscript(text: string): ReadonlyArray<Exchange> {
  const exchanges: Array<{ command: string; output: string }> = []
  for (const line of text.trimEnd().split("\n")) {
    const last = exchanges.at(-1)
    if (line.startsWith("$ ")) exchanges.push({ command: line.slice(2), output: "" })
    else if (last && line.startsWith("> ") && last.output === "") last.command += `\n${line.slice(2)}`
    else if (last) last.output += `${line}\n`
  }
  return exchanges.map(({ command, output }) => ({ command, output: output.trimEnd() }))
}

export const printTranscript = (exchanges: ReadonlyArray<Exchange>): string =>
  exchanges
    .map(({ command, output }) => `$ ${command.replaceAll("\n", "\n> ")}\n${output === "" ? "" : `${output}\n`}`)
    .join("\n")

/**
 * What is another one each time: IDs get numbers by their first appearance, times and measured values a common word. A build colours each piece of
 * what a process writes to its stderr, and where the pieces end is chance. An error reaches buildx in two ways, and it names the one that was faster.
 * The warning about a bind mount's copy is left out too: only a simulated machine has reason to give it.
 */
export function withoutChance(text: string): string {
  const seen = new Map<string, string>()
  const number = (hex: string): string => {
    const key = hex.slice(0, 12)
    if (!seen.has(key)) seen.set(key, `id${seen.size + 1}`)
    return seen.get(key) ?? ""
  }
  return text
    .replaceAll("\x1b[0m\x1b[91m", "")
    .replace(/^WARNING: the bind mount at \S+ is a copy.*\n/gm, "")
    .replace(/\b(?:[0-9a-f]{64}|[0-9a-f]{12})\b/g, number)
    .replace(/(?:Less than a|About an?|\d+) (?:second|minute|hour|day|week|month|year)s?( ago)?\b/gi, "some time$1")
    .replace(/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d[\d.]*(?:Z| \+0000 UTC)?/g, "<time>")
    .replace("failed to build: failed to run Build function:", "failed to build: failed to solve:")
    .replace(/ {2,}/g, "  ")
    .replace(/[ \t]+$/gm, "")
}

/** What the client says whenever it is told to use the classic builder. */
const deprecation = /^DEPRECATED: The legacy builder[\s\S]*?environment-variable\.\n\n?/gm

/** A shell that goes on from command to command. */
export class Shell {
  readonly #child: ReturnType<typeof spawn>
  #seen = ""
  #number = 0
  #told: (() => void) | undefined

  constructor(folder: string, env: NodeJS.ProcessEnv) {
    this.#child = spawn("bash", [], { cwd: folder, env, stdio: ["pipe", "pipe", "pipe"] })
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.setEncoding("utf8").on("data", (text: string) => {
        this.#seen += text
        this.#told?.()
      })
  }

  /** What a command prints, errors too. */
  async type(command: string): Promise<string> {
    const end = `=== ${++this.#number} ===`
    this.#seen = ""
    this.#child.stdin?.write(`{ ${command}\n} 2>&1 </dev/null\necho; echo '${end}'\n`)
    await new Promise<void>((resolve, reject) => {
      const late = setTimeout(() => reject(new Error(`no end: ${command}\n${this.#seen}`)), hang_ms)
      this.#told = () => {
        if (!this.#seen.endsWith(`${end}\n`)) return
        clearTimeout(late)
        resolve()
      }
      this.#told()
    })
    return this.#seen
      .slice(0, -end.length - 2)
      .replaceAll("\r", "")
      .replace(deprecation, "")
      .trimEnd()
  }

  close(): void {
    this.#child.kill()
  }
}
