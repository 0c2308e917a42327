/** What a person does with a project. Data only: it is played with `docker compose` to record what is right, and with ours. */
export interface Scenario {
  /** A sentence. */
  readonly title: string
  /** The project's. */
  readonly name: string
  readonly files: Readonly<Record<string, string>>
  readonly steps: ReadonlyArray<CommandLine>
  /** Where docker compose is wrong, nothing is recorded: every step must succeed, and all together print these lines. */
  readonly prints?: ReadonlyArray<string>
  /** Why a simulated engine cannot play it. */
  readonly realOnly?: string
  /** Why no other may be played on the engine meanwhile. */
  readonly alone?: string
}

/**
 * `compose ...` is the command under test, `docker ...` the docker CLI, anything else a line of a shell in the project's
 * folder, which finds the command under test in $COMPOSE. A step ends with a list of patterns where more than what
 * every run has of its own is arbitrary.
 */
export type CommandLine = string | readonly [line: string, ...arbitrary: ReadonlyArray<RegExp>]

export interface Answer {
  readonly step: string
  readonly code: number
  readonly stdout: ReadonlyArray<string>
  readonly stderr: ReadonlyArray<string>
}

/** A service that runs until it is told to end, and then ends at once. */
export const sleeper = "image: busybox:1.36, command: sleep 1d, stop_signal: KILL"

/** The command under test without its progress, where only the effect counts. */
export const quietly = "compose --progress quiet"

/** A step that lists the project's containers. */
export const states = "compose ps --all --format '{{.Name}} {{.State}}'"

/** A line of a shell that waits until the file `out` has so many lines with a pattern. */
export const until = (count: number, pattern: string): string =>
  `until [ $(grep -c '${pattern}' out) -ge ${count} ]; do sleep 0.1; done`

/** What differs between any two runs. */
const own: ReadonlyArray<readonly [RegExp, string]> = [
  // biome-ignore lint/suspicious/noControlCharactersInRegex: colours are nobody's answer
  [/\x1b\[[\d;]*[A-Za-z]/g, ""],
  // Warnings of an engine about its host.
  [/^.*(has no effect in a simulation|Your kernel does not support).*$/gm, ""],
  [/\b[0-9a-f]{64}\b/g, "<id>"],
  [/\b[0-9a-f]{12}\b/g, "<id>"],
  [/time="[^"]*"/g, "time=<time>"],
  [/\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?( ?Z| \+0000 UTC)?/g, "<time>"],
  [/\b(less than a|about an?|\d+) (second|minute|hour|day|week|month|year)s?( ago)?( {2,}|\b)/gi, "<time>$4"],
  [/\b(3[2-9]|4\d|5\d|60)\d{3}\b/g, "<port>"],
  [/\b172\.\d+\.\d+\.\d+\b/g, "<ip>"],
  [/\b\d+(\.\d+)? ?([kMG]?B)\b/g, "<size>"],
  [/ {3,}/g, "   "],
]

/** The lines of an output as they are compared. */
export function lines(text: string, folder: string, arbitrary: ReadonlyArray<RegExp>): ReadonlyArray<string> {
  const rules = [...arbitrary.map((pattern) => [pattern, "<any>"] as const), ...own]
  const plain = rules.reduce((so, [pattern, with_]) => so.replace(pattern, with_), text.replaceAll(folder, "<folder>"))
  return plain.split(/[\r\n]+/).filter((line) => line !== "")
}
