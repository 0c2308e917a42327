import { spawnSync } from "node:child_process"
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingTmux, Tmux } from "../../support/tmux.ts"
import { drydock } from "../helper.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-names-"))
const work = join(folder, "work")
const path = `${join(folder, "bin")}:${process.env.PATH}`

/** Lists the names of a file, whatever it is asked to list; writes down the arguments of what it is told to inspect. */
const fakeProgram = `#!/bin/sh
case "$1 $2" in
  *" ls" | "ps --all" | "images --format") cat ${folder}/names ;;
  *) printf '%s\\0' "$@" > ${folder}/new && mv ${folder}/new ${folder}/arguments ;;
esac
`

beforeAll(async () => {
  for (const one of ["bin", "home", "work"]) mkdirSync(join(folder, one))
  writeFileSync(join(folder, "bin", "drydock"), fakeProgram)
  chmodSync(join(folder, "bin", "drydock"), 0o755)
  for (const shell of ["bash", "zsh", "fish"])
    writeFileSync(join(folder, `drydock.${shell}`), (await drydock(["completion", shell])).stdout)
  writeFileSync(join(work, "file"), "")
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const nasty = [
  "$(touch made)",
  "`touch made`",
  'it\'s "two" words',
  "*",
  "~",
  "~root:7",
  "host:5000/me/app:1.0",
  "a\\b$HOME;touch made&",
  "{a,b} #!x [f]* <(touch made)",
]

const isMissing = (shell: string): boolean => {
  const found = spawnSync(shell, ["--version"]).status === 0 && missingTmux() === undefined
  if (!found && process.env.CI === "true") throw new Error(`completion for ${shell} needs ${shell} and tmux`)
  return !found
}

describe.each([
  { shell: "bash", start: `PS1='R''EADY> ' bash --norc -i`, quotes: ["", "'", '"'] },
  { shell: "zsh", start: `PS1='R''EADY> ' ZDOTDIR=${folder}/home zsh -f`, quotes: ["", "'", '"'] },
  {
    shell: "fish",
    start: "fish --no-config -C 'function fish_prompt; echo -n READY\\>\\ ; end'",
    quotes: ["", "'", '"'],
  },
])("names in $shell", ({ shell, start, quotes }) => {
  it.skipIf(isMissing(shell))("are completed literally, whatever special characters they contain", async () => {
    const terminal = new Tmux()
    try {
      await terminal.start(200, 50)
      const home = `${folder}/home`
      await terminal.type(
        `cd ${work}; HOME=${home} XDG_CONFIG_HOME=${home} XDG_DATA_HOME=${home} PATH=${path} ${start}`,
      )
      await terminal.until((screen) => screen.includes("READY>"))
      if (shell === "zsh") await terminal.type("autoload -U compinit; compinit -u")
      await terminal.type(`source ${folder}/drydock.${shell}; echo sour''ced`)
      await terminal.until((screen) => screen.includes("sourced"))
      for (const name of nasty)
        for (const quote of quotes) {
          writeFileSync(join(folder, "names"), `${name}\n`)
          rmSync(join(folder, "arguments"), { force: true })
          // fish offers what begins with a tilde once that is quoted.
          const typed = shell === "fish" && quote === "" && name.startsWith("~") ? "\\~" : quote
          await terminal.write(`drydock node inspect ${typed}`)
          await terminal.keys("Tab")
          await terminal.keys("Enter")
          await terminal.until(() => existsSync(join(folder, "arguments")))
          const given = readFileSync(join(folder, "arguments"), "utf8").split("\0")
          expect([name, quote, ...given]).toEqual([name, quote, "node", "inspect", name, ""])
        }
      expect(readdirSync(work)).toEqual(["file"])
    } finally {
      await terminal.stop()
    }
  })
})

describe.skipIf(isMissing("bash"))("names in bash", () => {
  /** What the shell reads in the line that completion makes of these names, each typed that far. */
  const completed = (names: ReadonlyArray<string>, typed: string, quote: string): ReadonlyArray<string> => {
    writeFileSync(join(folder, "names"), names.map((name) => `${name}\n`).join(""))
    const script = `. ${folder}/drydock.bash
      COMP_WORDS=(drydock node inspect "$2$1"); COMP_CWORD=3; COMP_LINE="drydock node inspect $2$1"; COMP_POINT=\${#COMP_LINE}
      _drydock drydock "$1" inspect
      for reply in "\${COMPREPLY[@]}"; do eval "printf '%s\\\\0' $2$reply$2"; done`
    const shell = spawnSync("bash", ["--norc", "-c", script, "bash", typed, quote], {
      encoding: "utf8",
      env: { PATH: path },
      cwd: work,
    })
    expect(shell.stderr).toBe("")
    return shell.stdout.split("\0").slice(0, -1)
  }

  it("stay the same through quotes of any kind", () => {
    const name = fc.string({ unit: fc.constantFrom(..."ab $`\\\"'*?~!:;&|<>(){}[]#=-é\t"), minLength: 1 })
    fc.assert(
      fc.property(fc.array(name), fc.constantFrom("", "'", '"'), (names, quote) => {
        const offered = names.filter((one) => !one.startsWith("-"))
        expect(completed(names, "", quote)).toEqual(offered)
      }),
      { numRuns: 30 },
    )
    expect(readdirSync(work)).toEqual(["file"])
  })

  it("are matched by a prefix that is quoted or escaped", () => {
    expect(completed(["we b", "we c", "x"], "we ", "'")).toEqual(["we b", "we c"])
    expect(completed(["$HOME", "$(x)"], "\\$H", "")).toEqual(["$HOME"])
  })
})
