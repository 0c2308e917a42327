import { server } from "../../docker/engine/containers/stand-in.ts"
import { isQuestion } from "../../docker/engine/options.ts"
import { applets } from "../../docker/files/image-files.ts"
import { wellKnownImages } from "../../docker/images/configs.ts"
import { Sink } from "../../docker/kernel/open-file.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { clients } from "../clients/clients.ts"
import { packageManagers } from "../packages/managers.ts"
import { runtimePrograms } from "../runtimes/programs.ts"
import { serverPrograms } from "../servers/servers.ts"
import { builtinsFor } from "../shell/builtins.ts"
import { ShellError } from "../shell/control.ts"
import { shellDialect } from "../shell/dialect.ts"
import { interactive } from "../shell/interactive.ts"
import { readScript } from "../shell/lookup.ts"
import { setOption, shopt } from "../shell/settings.ts"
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
import { NotSimulated, noteGap, refuse } from "./refusal.ts"
import { sed } from "./sed.ts"
import { systemTools } from "./system.ts"
import { textTools } from "./text.ts"
import { complain, fail, tool } from "./tool.ts"
import { versionText } from "./versions.ts"

export { applicationOf, streamServerOf } from "../applications/applications.ts"
export { init } from "./launch.ts"
export { server }

/** `sh -c text`, `sh script args`, or what standard input says. */
function* shell(process: Process, args: ReadonlyArray<string>): Run<number> {
  const dialect = shellDialect(process)
  const left = [...args]
  const options: Array<string> = []
  while (/^[-+]./.test(left[0] ?? "")) {
    const word = left.shift() ?? ""
    if (word === "--") break
    options.push(word)
    if (/^[-+]\w*o$/i.test(word)) options.push(left.shift() ?? "")
  }
  const letters = options.filter((word) => /^-[^-]/.test(word)).join("")
  const has = (letter: string): boolean => letters.includes(letter)
  const command = has("c") ? (left.shift() ?? "") : undefined
  const file = command === undefined && !has("s") ? left.shift() : undefined
  const name = file ?? (command === undefined ? undefined : left.shift()) ?? process.argv[0] ?? "sh"
  const running = new Shell(process, {
    dialect,
    builtins: builtinsFor(dialect),
    name,
    args: left,
    fromFile: file !== undefined,
  })
  for (let word = options.shift(); word !== undefined; word = options.shift()) {
    if (word.startsWith("--") && !/^--(login|norc|noprofile)$/.test(word)) refuse(process, `the option ${word}`)
    for (const letter of word.startsWith("--") ? "" : word.slice(1).replace(/[cils]/g, "")) {
      if (letter === "O") shopt(running, [word.startsWith("-") ? "-s" : "-u", options.shift() ?? ""])
      else setOption(running, letter === "o" ? (options.shift() ?? "") : letter, word.startsWith("-"))
    }
  }
  if (file !== undefined) {
    const path = process.path(file)
    if (process.kernel.unknownFiles.has(path)) {
      process.argv = [file, ...running.positional]
      return yield* process.kernel.unsimulated(process, running.positional)
    }
    if (process.files.find(path)?.type !== "file" && !/^\/dev\/(fd\/|stdin)/.test(path)) {
      yield* process.write(`${process.argv[0]}: can't open '${file}': No such file or directory\n`, 2)
      return running.bash ? 127 : 2
    }
    return yield* running.main(yield* readScript(process, path))
  }
  if (command !== undefined) return yield* running.main(command)
  return yield* interactive(running, has("i") || process.terminal !== undefined)
}

/** The servers of well-known images, which their applications stand for. */
const servers = new Set(wellKnownImages.flatMap(({ settings }) => settings?.Cmd?.[0] ?? []))

/**
 * A program that is not simulated says so. A container's own runs until it is stopped, as most do. What somebody calls beside it, or in a build, has
 * done its work at once.
 */
export const unsimulated = function* (process: Process, args: ReadonlyArray<string>, ends = false): Run<number> {
  noteGap(process)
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
  /^(yq|xmllint|numfmt|base32|basenc|b2sum|cksum|sum|sha(224|384)sum|csplit|expand|unexpand|factor|fmt|pr|tsort|bc|dc|getconf|getopt|cal|column|join|iconv|file|tree|lsof|nmap|route|traceroute|vi|vim|nano)$/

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

/** Any other program may depend on what the real image has. So may a filter that fails. The clients note their own gaps. */
const filters = /^(cat|tr|cut|sed|seq|sleep|basename)$/
const sqlClients = /^(psql|createdb|dropdb|createuser|mysql|mariadb)$/

/** The program of this name, when it is simulated. */
export function knownProgram(name: string): Program | undefined {
  const program = programs.get(name)
  return (
    program &&
    function* (process, args) {
      try {
        const told = version(process, args)
        if (told || !(filters.test(name) || sqlClients.test(name))) noteGap(process)

        const exitCode = yield* told ?? program(process, withShortOptions(name, args))
        if (exitCode !== 0 && filters.test(name)) noteGap(process)
        return exitCode
      } catch (error) {
        noteGap(process)
        if (!(error instanceof NotSimulated || error instanceof ShellError)) throw error
        // Not 1, which for grep, cmp and diff is a result. A task's health check must not fail for what the simulation lacks.
        return yield* fail(process, `${process.name}: ${error.message}`, process.kernel.policy.skipsGaps ? 0 : 2)
      }
    }
  )
}

/** Undefined: the arguments do not ask for the version. */
function version(process: Process, args: ReadonlyArray<string>): Run<number> | undefined {
  const text = versionText(process, args)
  return text === undefined ? undefined : echo(process, [text])
}
