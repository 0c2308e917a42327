import { type Entry, file } from "../../../core/files/entry.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import type { FileSystem } from "../../docker/files/file-system.ts"
import { program } from "../../docker/files/image-files.ts"
import { dirname } from "../../docker/files/paths.ts"
import { accountsOf, groupsOf } from "../../docker/files/users.ts"
import { packagedNginxFiles } from "../../docker/images/nginx-files.ts"
import { installedPackages, installedPath, packageFiles, packageOf, releasePath } from "../../docker/images/packages.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { makeFolders } from "../tools/copy.ts"
import { fail, hasOption, tool } from "../tools/tool.ts"
import { isDebianPackage, isOtherPackage } from "./names.ts"

function putNew(process: Process, path: string, entry: Entry): void {
  if (process.files.find(path) !== undefined) return
  makeFolders(process, dirname(path))
  process.files.put(path, entry)
}

const pathsOf = (name: string): ReadonlyArray<string> =>
  (packageOf(name)?.programs ?? [name]).map((one) => (one.startsWith("/") ? one : `/usr/bin/${one}`))

function install(process: Process, name: string): void {
  const { files } = process
  for (const path of pathsOf(name)) putNew(process, path, program)
  for (const path of packageFiles.get(name) ?? []) {
    if (path.endsWith("/")) makeFolders(process, path.slice(0, -1))
    else putNew(process, path, file(""))
  }
  putNew(process, installedPath, file(""))
  files.write(installedPath, `${name}\n`, { append: true })
  const user = packageOf(name)?.user
  if (user === undefined || accountsOf(files).some((account) => account.name === user)) return
  const taken = new Set([...accountsOf(files).map(({ uid }) => uid), ...groupsOf(files).map(({ gid }) => gid)])
  let id = 100
  while (taken.has(id)) id++
  files.write("/etc/passwd", `${user}:x:${id}:${id}::/var/lib/${user}:/sbin/nologin\n`, { append: true })
  files.write("/etc/group", `${user}:x:${id}:\n`, { append: true })
  if (user === "nginx") for (const [path, text] of Object.entries(packagedNginxFiles)) putNew(process, path, file(text))
}

function remove({ files }: Process, names: ReadonlyArray<string>): number {
  const left = installedPackages(files).filter((name) => !names.includes(name))
  const kept = new Set(left.flatMap(pathsOf))
  for (const path of names.flatMap(pathsOf)) if (!kept.has(path) && files.find(path)) files.remove(path)
  files.write(installedPath, left.map((name) => `${name}\n`).join(""))
  return 0
}

/** Without versions and repositories. A file or a pattern is some package of which nothing is known. */
const namesOf = (words: ReadonlyArray<string>): ReadonlyArray<string> =>
  words.map((word) => /^([\w+][\w.+-]*)(?:[=~<>@:/].*)?$/.exec(word)?.[1] ?? anyPackage)

const anyPackage = "unnamed-package"

/** Asks a question; undefined at the end of input. */
function* answerTo(process: Process, question: string): Run<string | undefined> {
  yield* process.write(question)
  return ((yield* process.readLine()) || undefined)?.trim().toLowerCase()
}

/** The text of all files in a folder. */
const textsIn = (files: FileSystem, path: string): string =>
  (files.find(path) ? files.list(path) : []).map(([, entry]) => (entry.type === "file" ? entry.data : "")).join("")

const lists = "/var/lib/apt/lists/Packages"
const aptCommands =
  /^(update|(dist-|full-)?upgrade|(re)?install|(auto)?(remove|purge|clean)|dist-?clean|build-dep|source|download|check|list|search|show|satisfy)$/
/** They depend on nothing that an image lacks, so that apt does not ask. */
const selfContained =
  /^(nano|less|tree|unzip|net-tools|figlet|tini|dumb-init|gosu|stress|make|sudo|tzdata|gettext-base)$/

/** Names that old tutorials have, and the releases that no longer install them. */
const withdrawn: ReadonlyMap<string, RegExp> = new Map([
  ["netcat", /bookworm|trixie|noble/],
  ["python", /bookworm|trixie|jammy|noble/],
  ["mysql-client", /buster|bullseye|bookworm|trixie/],
])

const hasNoCandidate = (files: FileSystem, name: string): boolean =>
  files.find(releasePath) !== undefined && withdrawn.get(name)?.test(files.read(releasePath)) === true

function* apt(process: Process, line: CommandLine): Run<number> {
  const [command = "", ...words] = line.operands
  const { files } = process
  if (!aptCommands.test(command)) return yield* fail(process, `E: Invalid operation ${command}`, 100)
  if (process.user.uid !== 0) {
    const lock = "E: Could not open lock file /var/lib/dpkg/lock-frontend - open (13: Permission denied)"
    return yield* fail(process, `${lock}\nE: Unable to acquire the dpkg frontend lock, are you root?`, 100)
  }
  if (command.endsWith("clean")) return 0
  yield* process.write("Reading package lists...\n")
  if (command === "update" || hasOption(line, "U", "update")) putNew(process, lists, file(""))
  if (command === "remove" || command === "purge") return remove(process, namesOf(words))
  if (!command.endsWith("install")) return 0
  yield* process.write("Building dependency tree...\nReading state information...\n")
  const isThere = (name: string) => installedPackages(files).includes(name) || files.find(`/usr/bin/${name}`)
  const names = namesOf(words).filter((name) => !isThere(name))
  // Further sources have any package, and the scripts that add them fetch their lists.
  const hasSources = /^(deb|Types:) /m.test(textsIn(files, "/etc/apt") + textsIn(files, "/etc/apt/sources.list.d"))
  const isFound = (name: string) => name === anyPackage || hasSources || (files.find(lists) && isDebianPackage(name))
  const missing = names.filter((name) => !isFound(name)).map((name) => `E: Unable to locate package ${name}`)
  if (missing.length > 0) return yield* fail(process, missing.join("\n"), 100)
  const gone = hasSources ? undefined : names.find((name) => hasNoCandidate(files, name))
  if (gone) return yield* fail(process, `E: Package '${gone}' has no installation candidate`, 100)
  if (names.length > 0) yield* process.write(`The following NEW packages will be installed:\n  ${names.join(" ")}\n`)
  yield* process.write(`0 upgraded, ${names.length} newly installed, 0 to remove and 0 not upgraded.\n`)
  const settings = `${line.options.get("o")} ${textsIn(files, "/etc/apt/apt.conf.d")}`
  const isAgreed = hasOption(line, "y", "yes", "assume-yes") || line.options.get("q") || /Assume-Yes/i.test(settings)
  if (!isAgreed && !names.every((name) => selfContained.test(name))) {
    const answer = yield* answerTo(process, "Do you want to continue? [Y/n] ")
    if (answer !== "" && !answer?.startsWith("y")) {
      yield* process.write("Abort.\n")
      return 1
    }
  }
  for (const name of names) {
    install(process, name)
    // NodeSource's package has both.
    if (name === "nodejs" && hasSources) install(process, "npm")
    yield* process.write(`Setting up ${name} ...\n`)
  }
  return 0
}

function* apk(process: Process, { operands: [command = "", ...words] }: CommandLine): Run<number> {
  const names = namesOf(words)
  if (!/^(add|del|fix|update|upgrade|cache|info|list|search|policy|version|fetch|index|verify|audit)$/.test(command))
    return yield* fail(process, `ERROR: '${command}' is not an apk command. See 'apk --help'.`)
  if (command === "info")
    yield* process.write(
      installedPackages(process.files)
        .map((name) => `${name}\n`)
        .join(""),
    )
  else if (process.user.uid !== 0)
    return yield* fail(
      process,
      "ERROR: Unable to lock database: Permission denied\nERROR: Failed to open apk database: Permission denied",
      99,
    )
  if (command === "del") return remove(process, names)
  if (command !== "add") return 0
  const missing = names.filter((name) => !isOtherPackage(name))
  const why = missing.map((name) => `\n  ${name} (no such package):\n    required by: world[${name}]`)
  if (missing.length > 0)
    return yield* fail(process, `ERROR: unable to select packages:${why.join("")}`, missing.length)
  for (const [at, name] of names.entries()) {
    yield* process.write(`(${at + 1}/${names.length}) Installing ${name}\n`)
    install(process, name === "python3" ? "python" : name)
  }
  return 0
}

function* dnf(process: Process, line: CommandLine): Run<number> {
  const [command, ...words] = line.operands
  const names = namesOf(words)
  if (process.user.uid !== 0)
    return yield* fail(process, "Error: This command has to be run with superuser privileges.")
  if (command === "remove") return remove(process, names)
  if (command !== "install" && command !== "groupinstall") return 0
  const missing = names.filter((name) => !isOtherPackage(name))
  if (missing.length > 0) return yield* fail(process, `Error: Unable to find a match: ${missing.join(" ")}`)
  const isAgreed = hasOption(line, "y", "assumeyes") || process.name === "microdnf"
  if (!isAgreed && !(yield* answerTo(process, "Is this ok [y/N]: "))?.startsWith("y"))
    return yield* fail(process, "Operation aborted.")
  for (const name of names) install(process, name)
  yield* process.write(`Installed:\n  ${names.join(" ")}\n\nComplete!\n`)
  return 0
}

function* addSource(process: Process, { operands }: CommandLine): Run<number> {
  putNew(process, "/etc/apt/sources.list.d/added.list", file(`deb ${operands.join(" ")}\n`))
  yield* process.write("Adding repository.\n")
  return 0
}

export const packageManagers: ReadonlyArray<readonly [string, Program]> = [
  ...["apt", "apt-get"].map((name) => [name, tool(apt, ["o", "t", "c", "option", "target-release"])] as const),
  ...["add-apt-repository", "apt-add-repository"].map((name) => [name, tool(addSource)] as const),
  ["apk", tool(apk, ["t", "X", "p", "virtual", "repository", "root", "arch", "cache-dir"])],
  ...["yum", "dnf", "microdnf"].map((name) => [name, tool(dnf, ["enablerepo", "setopt"])] as const),
]
