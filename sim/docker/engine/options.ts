/** A command line parsed like getopt does. */
export interface CommandLine {
  /** The options by letter or long name. One without a value has "". */
  readonly options: ReadonlyMap<string, string>
  readonly operands: ReadonlyArray<string>
  /** The long options and the short ones with a value, in their order and with repetitions. */
  readonly given?: ReadonlyArray<readonly [name: string, value: string]>
}

/** The name and the value of "NAME=VALUE". */
export const pairOf = (pair: string): [string, string] => [pair.replace(/=.*$/s, ""), pair.slice(pair.indexOf("=") + 1)]

/** Whether a word asks a program for its help or version, so that it does not start its work. */
export const isQuestion = (word: string): boolean => /^(-[tvVh]|--?(version|help)|version|help)$/.test(word)

/**
 * Parses options. `valued` lists short and long names that take a value, e.g. ["O", "timeout"]. A flag given n times
 * has n - 1 letters as its value. With `runs`, the first operand begins another command line, whose options are its
 * own.
 */
export function parseOptions(args: ReadonlyArray<string>, valued: ReadonlyArray<string>, runs = false): CommandLine {
  const options = new Map<string, string>()
  const operands: Array<string> = []
  const given: Array<readonly [string, string]> = []
  const set = (name: string, value: string): void => {
    options.set(name, value)
    given.push([name, value])
  }
  const left = [...args]
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (word === "--") return { options, given, operands: [...operands, ...left] }
    if (word.startsWith("--")) {
      const [name = "", value] = word.slice(2).split(/=(.*)/s)
      set(name, value ?? (valued.includes(name) ? (left.shift() ?? "") : ""))
    } else if (word.startsWith("-") && word !== "-") {
      for (let at = 1; at < word.length; at++) {
        const letter = word.charAt(at)
        if (valued.includes(letter)) {
          set(letter, word.slice(at + 1) || (left.shift() ?? ""))
          break
        }
        options.set(letter, options.has(letter) ? `${options.get(letter)}${letter}` : "")
      }
    } else if (runs) return { options, given, operands: [word, ...left] }
    else operands.push(word)
  }
  return { options, given, operands }
}
