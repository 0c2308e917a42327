import { parse } from "unbash"
import { wellKnownImages } from "../../machine/engine/image-behaviour.ts"
import { isQuestion } from "../../machine/engine/options.ts"
import { server } from "../../machine/engine/stand-in.ts"
import { applets } from "../../machine/files/image-files.ts"
import { Sink } from "../../machine/kernel/open-file.ts"
import type { Process, Program, Run } from "../../machine/kernel/process.ts"
import { clients } from "../clients/clients.ts"
import { packageManagers } from "../packages/managers.ts"
import { runtimePrograms } from "../runtimes/programs.ts"
import { serverPrograms } from "../servers/servers.ts"
import { builtins } from "../shell/builtins.ts"
import { interactive } from "../shell/interactive.ts"
import { Shell } from "../shell/shell.ts"
import { awk } from "./awk.ts"
import { cronTools } from "./cron.ts"
import { fileTools } from "./files.ts"
import { grep } from "./grep.ts"
import { helperTools } from "./helpers.ts"
import { htpasswd } from "./htpasswd.ts"
import { jq } from "./jq/jq.ts"
import { loadTools } from "./load.ts"
import { withShortOptions } from "./long-options.ts"
import { echo } from "./print.ts"
import { sed } from "./sed.ts"
import { systemTools } from "./system.ts"
import { textTools } from "./text.ts"
import { complain, fail, tool } from "./tool.ts"
import { versionText } from "./versions.ts"

export { applicationOf, streamServerOf } from "../applications/applications.ts"
export { init } from "./launch.ts"
export { server }

const dashBuiltins = new Map([...builtins].filter(([name]) => name !== "source"))

/** The `sh` of Debian and Ubuntu, unless somebody has linked it to bash. A task's image may stand for another one. */
function isDash({ name, files, kernel }: Process): boolean {
  if (name === "bash" || kernel.isTask || files.find("/etc/apt/sources.list") === undefined) return false
  // An image of which nothing is known has the tools of all distributions.
  if (files.find("/bin/apk")) return false
  return !["/bin/sh", "/usr/bin/sh"].some((path) => files.find(path) && files.realPath(path).endsWith("bash"))
}

/** `sh -c text`, `sh script args`, or what standard input says. */
function* shell(process: Process, args: ReadonlyArray<string>): Run<number> {
  const bash = process.name === "bash"
  const left = [...args]
  const options: Array<string> = []
  while (/^[-+]./.test(left[0] ?? "")) {
    const word = left.shift() ?? ""
    if (word === "--") break
    options.push(word)
    if (/o$/.test(word)) options.push(left.shift() ?? "")
  }
  const letters = options.filter((word) => /^-[^-]/.test(word)).join("")
  const has = (letter: string): boolean => letters.includes(letter)
  const command = has("c") ? (left.shift() ?? "") : undefined
  const file = command === undefined && !has("s") ? left.shift() : undefined
  const name = file ?? (command === undefined ? undefined : left.shift()) ?? process.argv[0] ?? "sh"
  const running = new Shell(process, {
    bash,
    builtins: isDash(process) ? dashBuiltins : builtins,
    name,
    args: left,
    fromFile: file !== undefined,
  })
  for (const letter of "eufxnva") if (has(letter)) running.options.add(letter)
  if (options.includes("pipefail")) running.options.add("pipefail")
  if (file !== undefined) {
    const path = process.path(file)
    const entry = process.files.find(path)
    if (entry?.type !== "file") {
      yield* process.write(`${process.argv[0]}: can't open '${file}': No such file or directory\n`, 2)
      return bash ? 127 : 2
    }
    return yield* running.main(parse(entry.data), entry.data)
  }
  if (command !== undefined) return yield* running.main(parse(command), command)
  return yield* interactive(running, has("i") || process.terminal !== undefined)
}

/** The servers of well-known images, which their applications stand for. */
const servers = new Set(wellKnownImages.flatMap(({ settings }) => settings?.Cmd?.[0] ?? []))

/**
 * A program that is not simulated says so. A container's own runs until it is stopped, as most do. What somebody calls beside it, or in a build, has
 * done its work at once.
 */
export const unsimulated = function* (process: Process, args: ReadonlyArray<string>, ends = false): Run<number> {
  const { name } = process
  const told = version(process, args)
  if (told) return yield* told
  // Nothing depends on what a build only shows.
  const isShown = ends && process.descriptors.get(1) instanceof Sink
  if (outputOnly.test(name) && !args.some(isQuestion) && !isShown)
    return yield* fail(process, `${name}: not simulated: it has no output to give`)
  if (testRunners.test([name, ...args].join(" "))) {
    yield* complain(process, `not simulated: NO test has run${ends ? ", and the build goes on" : ""}`)
    return ends ? 0 : 1
  }
  let first = process
  while (first.parent) first = first.parent
  const isOwn = !ends && first.pid === 1 && !args.some(isQuestion) && !shortLived.test([name, ...args].join(" "))
  if (isOwn && servers.has(name)) return yield* server(process, args)
  yield* complain(process, `not simulated: ${isOwn ? "it runs until it is stopped" : "its work counts as done"}`)
  if (isOwn) process.kernel.standsFor = name
  return isOwn ? yield* server(process, args) : 0
}

/** Outside a build they fail: nobody is to take their silence for tests that have passed. */
const testRunners =
  /^(jest|vitest|mocha|nyc|karma|cypress run|playwright test|pytest|rspec|phpunit|(go|cargo|dotnet|mvnw?|gradlew?|ng|react-scripts) test|python3? -m (pytest|unittest))( |$)/

/** Their output is all their work, so a script must not go on as if it had that. */
const outputOnly =
  /^(yq|xmllint|bc|dc|getconf|getopt|cal|column|join|iconv|file|tree|lsof|nmap|route|traceroute|vi|vim|nano)$/

/** Command lines that are no servers: tools that entrypoints call on their way, compilers, and scripts of one line. */
const shortLived =
  /^(git|hello|passwd|localedef|make|logger|mkfifo|flock|gpg|openssl|chpasswd|ldconfig|service|unzip|ssh-keygen|a2en\w+|dpkg\S*|update-\S*|ab|figlet|cowsay|gcc|javac|tsc|(go|cargo|dotnet) build|go (env|mod|vet|fmt)|(ruby|perl) -e|php -r)( |$)/

/** Keys and certificates are files that say that they are none, so that what needs them finds them. */
const openssl: Program = function* (process, args) {
  const [, encoding, length] = /^rand -(hex|base64) (\d{1,4})$/.exec(args.join(" ")) ?? []
  if (encoding === "hex" || encoding === "base64") {
    const bytes = Buffer.from(Array.from({ length: Number(length) }, () => process.kernel.random.uint32()))
    return yield* echo(process, [bytes.toString(encoding)])
  }
  for (const [at, path] of args.entries())
    if (/^-(key)?out$/.test(args[at - 1] ?? "")) process.open(path, "write").write("not simulated\n")
  return yield* unsimulated(process, args)
}

/** The only program of the image hello-world. */
const hello: Program = function* (process) {
  yield* process.write(
    "\nHello from Docker!\nA simulated engine has pulled an image, made a container of it and run its program, which says this.\n\n" +
      "Try a shell next:\n $ docker run -it busybox\n\n",
  )
  return 0
}

/** `busybox TOOL ...`, for images that have nothing else. */
const busybox: Program = function* (process, args) {
  const [name, ...rest] = args
  if (name === "--list") yield* process.write(`${applets.join("\n")}\n`)
  else if (name === "--install") {
    const folder = rest.find((word) => !word.startsWith("-")) ?? "/bin"
    for (const tool of applets)
      if (process.files.find(process.path(`${folder}/${tool}`)) === undefined)
        process.files.link(process.path(`${folder}/${tool}`), process.argv[0] ?? "")
  } else if (name === undefined)
    yield* process.write(
      `BusyBox multi-call binary.\n\nUsage: busybox [function [arguments]...]\n   or: busybox --list\n   or: busybox --install [DIR]\n\nCurrently defined functions:\n\t${applets.join(", ")}\n`,
    )
  else {
    const program = knownProgram(name)
    process.argv = args
    if (program) return yield* program(process, rest)
    yield* process.write(`${name}: applet not found\n`, 2)
    return 127
  }
  return 0
}

const programs: ReadonlyMap<string, Program> = new Map([
  ["busybox", busybox],
  ["htpasswd", tool(htpasswd, "C")],
  ...serverPrograms,
  ...clients,
  ["hello", hello],
  ["openssl", openssl],
  ...textTools,
  ...fileTools,
  ...systemTools,
  ...["grep", "egrep", "fgrep"].map((name) => [name, grep] as const),
  ...["sh", "ash", "bash", "dash"].map((name) => [name, shell] as const),
  ...packageManagers,
  ...runtimePrograms,
  ...loadTools,
  ...helperTools,
  ...cronTools,
  ["jq", jq],
  ["awk", awk],
  ["sed", sed],
])

/** The program of this name, when it is simulated. */
export function knownProgram(name: string): Program | undefined {
  const program = programs.get(name)
  return program && ((process, args) => version(process, args) ?? program(process, withShortOptions(name, args)))
}

/** Undefined: the arguments do not ask for the version. */
function version(process: Process, args: ReadonlyArray<string>): Run<number> | undefined {
  const text = versionText(process, args)
  return text === undefined ? undefined : echo(process, [text])
}
