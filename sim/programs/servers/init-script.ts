// The shell scripts of a database's first start. A failure stops the server only if the real script would have failed too.
import type { Process, Run } from "../../docker/kernel/process.ts"
import { builtinsFor } from "../shell/builtins.ts"
import { Exit } from "../shell/control.ts"
import { type Builtin, Shell } from "../shell/shell.ts"
import { trapKeys } from "../shell/state.ts"
import { hasGap, noteGap, warn } from "../tools/refusal.ts"
import { fail, guarded } from "../tools/tool.ts"

/** The other builtins look at the image's files and programs, or at the entrypoint's shell. */
const exactBuiltins =
  /^(:|\[|test|true|false|echo|printf|set|export|local|readonly|read|shift|exit|return|break|continue)$/

/** Tests of files and functions, globs in the image's folders, `set +e`, and what differs in a sourced script. */
const inexactText = /(\[|test|!|&&|\|\||\(|-[ao])\s+-[b-mp-yA-Z]\s|\/[\w.-]*\*|\bset\s.*\+|\$\{?[0!#-]/

/** Variables that the real image, its entrypoint or bash may have set. */
const imageVariables =
  /(?<=\$\{?)((PG|MYSQL_|MARIADB_|MONGO_|BASH|DATABASE_ALREADY|POSTGRES_(INITDB|HOST_AUTH))\w*|\w+_(VERSION|MAJOR)|SOCKET|PORT|DATADIR|E?UID|SHELL|OSTYPE|psql|mysql|mongo)\b/g

function needsRealImage(text: string, env: ReadonlyMap<string, string>): boolean {
  return inexactText.test(text) || (text.match(imageVariables) ?? []).some((name) => !env.has(name))
}

function builtinsOf(script: Process, onFailure: Builtin): ReadonlyMap<string, Builtin> {
  const builtins = new Map(builtinsFor("bash"))
  for (const [name, builtin] of builtins) {
    if (exactBuiltins.test(name)) continue
    builtins.set(name, (shell, args) => {
      noteGap(script)
      return builtin(shell, args)
    })
  }
  return builtins.set("entrypoint_failed", onFailure)
}

function* interpret(script: Process, path: string, onForgiven: () => void): Run<number> {
  const text = script.files.read(path)
  if (needsRealImage(text, script.env)) noteGap(script)

  // Like `set -e`, except that the script goes on if the failure may be the simulation's own.
  const builtins = builtinsOf(script, function* ({ process, status }) {
    if (process !== script) return 0
    if (!hasGap(script)) throw new Exit(status)
    onForgiven()
    const what = "whether a failed command also fails in the real image, which would stop it"
    return yield* fail(script, `${path}: not simulated: ${what}`, 0)
  })
  const shell = new Shell(script, { dialect: "bash", builtins, name: path, args: [], fromFile: true })

  // The real entrypoint sources a script that is not executable, under its own `set -eo pipefail`.
  const isSourced = (script.files.get(path).mode & 0o111) === 0
  if (isSourced) shell.options.add("pipefail")
  if (isSourced || /^#!\S+ +-\w*e/.test(text)) {
    shell.options.add("E")
    shell.traps.set(trapKeys.ERR, "entrypoint_failed")
  }

  try {
    return yield* shell.main(text)
  } catch (error) {
    noteGap(script)
    throw error
  }
}

/** Returns the exit code that stops the server, or 0. `isIncomplete`: earlier scripts may have left another state than real ones. */
export function* runInitScript(
  server: Process,
  path: string,
  env: ReadonlyMap<string, string>,
  isIncomplete: boolean,
  onForgiven: () => void = () => {},
): Run<number> {
  const script = server.fork((child) => guarded(child, () => interpret(child, path, onForgiven)))
  script.argv = ["bash", path]
  script.env.clear()
  for (const [name, value] of env) script.env.set(name, value)
  if (isIncomplete) noteGap(script)

  const exitCode = (yield* server.wait(script)) ?? 0
  if (exitCode === 0 || !hasGap(script)) return exitCode
  onForgiven()
  warn(server, `whether ${path} also exits with ${exitCode} in the real image, which would stop it`)
  return 0
}
