import { type Entry, type Folder, file, folder } from "../../../core/files/entry.ts"
import { familiarName, repositoryOf } from "../../../core/image-name.ts"
import type { FileSystem } from "../files/file-system.ts"
import { knownFiles, program, programHeader } from "../files/image-files.ts"
import { merge } from "../files/layer.ts"
import { programName } from "../files/paths.ts"
import { type Distribution, distributionOfTag, distributions } from "./distributions.ts"
import type { KnownImage } from "./facts.ts"
import { distributionOf, factsOf, hasBuildTools, missingClients } from "./look-up.ts"
import { hasUnknownPackages, installedPackages, releasePath } from "./packages.ts"
import { type ImageRow, imageTable } from "./table.ts"

/** What a container finds in an image that comes from a registry. */
export interface ImageContents extends Pick<ImageRow, "command" | "entrypoint" | "user"> {
  readonly files: Folder
  /** Whether the table of images describes the image. */
  readonly isListed: boolean
  readonly needs?: KnownImage["needs"]
  /** The image's variables as "NAME=value". Those in its settings override them. */
  readonly env: ReadonlyArray<string>
  /**
   * Whether the image may have users that its /etc/passwd lacks. With `isLoose`, the image may stand for another one
   * that is built on it.
   */
  readonly mayHaveUsers: (isLoose: boolean) => boolean
  /** Whether the image may have a program that is not among a container's files. */
  readonly mayHave: (name: string, files: FileSystem, isLoose: boolean) => boolean
}

const known = new Map<string, ImageContents>()
const known_max = 200

/** The contents of an image, which are cached. `reference` is "" for an image without a base. */
export function contentsOf(reference: string): ImageContents {
  const name = reference && familiarName(reference)
  const found = known.get(name) ?? makeContents(name)
  if (known.size >= known_max) known.clear()
  known.set(name, found)
  return found
}

/** Tools that people often miss in an image. If an image's distribution is known, so is whether it has these tools. */
const oftenMissing =
  /(^|\/)(apk|apt|apt-get|yum|bash|curl|wget|ping|nc|ps|sudo|useradd|groupadd|vim|nano|git|gcc|g\+\+|make|jq|dig)$/
const buildTools = "curl wget git gcc g++ make ssh unzip openssl ps top free kill pgrep pkill"

const wordsOf = (list = ""): ReadonlyArray<string> => list.split(" ").filter(Boolean)

function makeContents(reference: string): ImageContents {
  const repository = repositoryOf(reference)
  if (reference === "" || repository === "hello-world") {
    const files = reference === "" ? folder() : knownFiles(reference).files
    return { files, isListed: false, env: [], mayHaveUsers: () => false, mayHave: () => false }
  }
  const tag = reference.slice(repository.length + 1)
  const listed: ImageRow = imageTable.get(repository) ?? { distribution: "unknown", isOpen: true }
  const isKnown = listed.distribution !== "unknown"
  const distribution = distributionOf(listed, tag)
  const row = distribution === distributions.alpine ? { ...listed, ...listed.alpine } : listed
  const version = versionOf(tag, listed.version?.[0] ?? "", wordsOf(listed.releases))
  const { removed = [] } = factsOf(`${repository}:${version || tag}`)
  const missing = missingClients(reference)
  const isKept = (path: string): boolean => {
    const name = programName(path)
    return !missing.includes(name) && !removed.some(({ key, pattern }) => key === "healthcheck" && pattern.test(name))
  }
  const isOld =
    distribution === distributions.debian && version.localeCompare(row.bookwormSince ?? "", "en", { numeric: true }) < 0
  const named = repository === row.distribution ? tag : tag.replace(/^[\d.]+/, "")
  const release = releaseOf(distribution, isOld && !distributionOfTag(tag) ? "bullseye" : named)
  // A tag such as 3.9 moves on to new releases of the distribution; 3.9.7 stays on the release of its day.
  const parts = (text: string): number => text.replace(/-.*/, "").split(".").length
  const movesOn = !/\d/.test(tag) || (!isOld && !!row.bookwormSince && parts(tag) <= parts(row.bookwormSince))
  const isSure = isKnown && (movesOn || repository === row.distribution || tag.includes(release.codeName))
  const hasOwnUser = repository === "ubuntu" && release.version >= "23"
  const users = hasOwnUser ? "ubuntu:1000:1000:/home/ubuntu:/bin/bash" : row.users
  const files = merge([
    // The table decides which programs there are.
    ...knownFiles(reference).layers.map((layer) => new Map([...layer].filter(([, entry]) => !isProgram(entry)))),
    new Map([...releaseFiles(distribution, release), ...accountFiles(distribution, users)]),
    new Map(isSure && /debian|ubuntu/.test(distribution.id) ? [[releasePath, file(release.codeName)]] : []),
    new Map(
      [...ownFiles(distribution, row, hasBuildTools(row, tag))].filter(
        ([path, entry]) => entry !== program || isKept(path),
      ),
    ),
  ])
  return {
    ...(row.command && { command: row.command }),
    ...(row.entrypoint && { entrypoint: row.entrypoint }),
    ...(row.user && { user: row.user }),
    files,
    isListed: imageTable.has(repository),
    needs: factsOf(row.origin ?? repository).needs,
    env: [...wordsOf(row.env), ...(row.version ? [`${row.version[1]}=${version}`] : [])],
    mayHaveUsers: (isLoose) => (isLoose ? repository !== row.distribution : !imageTable.has(repository)),
    mayHave: (name, now, isLoose) =>
      hasUnknownPackages(now) ||
      (row.isOpen === true && isKept(name) && !(isKnown && !isLoose && isMissing(row, name, now))),
  }
}

/**
 * Whether a program is missing from an image that may otherwise have any program. Packages of Node differ in whether
 * they bring npm.
 */
const isMissing = ({ lacks, programs }: ImageRow, name: string, files: FileSystem): boolean =>
  oftenMissing.test(name) ||
  (wordsOf(lacks).includes(name) && !installedPackages(files).includes("nodejs")) ||
  wordsOf(programs).some((own) => name.length > 3 && [...own].sort().join() === [...name].sort().join() && own !== name)

const isProgram = (entry: Entry | undefined): boolean => entry?.type === "file" && entry.data === programHeader

/** The version that a tag begins with, in as many parts as the usual one has. */
function versionOf(tag: string, usual: string, others: ReadonlyArray<string> = []): string {
  const [given] = /^\d+(\.\d+)*/.exec(tag.replace(/^(.*-)?pg(?=\d)/, "")) ?? []
  const known = [usual, ...others].find((one) => given === undefined || one.startsWith(`${given}.`))
  if (known !== undefined || given === undefined) return known ?? usual
  return usual
    .split(".")
    .map((_, at) => given.split(".")[at] ?? "0")
    .join(".")
}

interface Release {
  readonly codeName: string
  readonly version: string
}

function releaseOf({ id, releases }: Distribution, tag: string): Release {
  const all = Object.entries(releases)
  const named = all.find(([name, number]) => tag.includes(name) || tag.startsWith(number))
  const [codeName = "", usual = ""] = named ?? all[0] ?? []
  return { codeName, version: versionOf(tag.replace(`-${id}`, ""), usual) }
}

type Files = Generator<readonly [path: string, entry: Entry | undefined]>

function* releaseFiles({ id, name }: Distribution, { codeName, version }: Release): Files {
  if (id === "") return
  const isDebian = id === "debian" || id === "ubuntu"
  const fields = `PRETTY_NAME="${name} ${version}"\nNAME="${name}"\nVERSION_ID="${version}"\nID=${id}\n`
  yield ["/etc/os-release", file(isDebian ? `${fields}VERSION_CODENAME=${codeName}\n` : fields)]
  yield ["/etc/issue", file(`${name} ${version} \\n \\l\n`)]
  yield ["/etc/alpine-release", id === "alpine" ? file(`${version}\n`) : undefined]
  if (id !== "ubuntu") yield ["/etc/debian_version", isDebian ? file(`${version}\n`) : undefined]
  if (id === "ubuntu")
    yield ["/etc/lsb-release", file(`DISTRIB_ID=Ubuntu\nDISTRIB_RELEASE=${version}\nDISTRIB_CODENAME=${codeName}\n`)]
  if (isDebian) yield ["/etc/apt/sources.list", file("")]
  if (id === "alpine") yield ["/etc/crontabs/root", file("")]
  if (id === "alpine") yield ["/etc/apk/repositories", file("")]
  const own = isDebian ? "/etc/apt/sources.list.d /etc/apt/apt.conf.d /var/lib/apt/lists /usr/src" : "/var/cache/apk"
  for (const path of wordsOf(
    `${own} /var/opt /usr/lib /usr/share /usr/local/lib /etc/profile.d /etc/ssl/certs /etc/ssl/private`,
  ))
    yield [path, folder()]
  yield ["/var/tmp", folder({ mode: 0o1777 })]
}

function accountOf(text: string) {
  const [name = "", uid = "0", gid = uid, home = "/nonexistent", shell = "/sbin/nologin"] = text.split(":")
  return { name, uid: Number(uid), gid: Number(gid), home, shell }
}

function* accountFiles(distribution: Distribution, users = ""): Files {
  const accounts = wordsOf(`root:0:0:/root:${distribution.shell} ${distribution.users} ${users}`).map(accountOf)
  const groups = new Map<number, string>()
  for (const { name, gid } of [...wordsOf(distribution.groups).map(accountOf), ...accounts])
    if (!groups.has(gid)) groups.set(gid, name)
  const passwd = accounts.map(({ name, uid, gid, home, shell }) => `${name}:x:${uid}:${gid}:${name}:${home}:${shell}\n`)
  const group = [...groups].sort(([a], [b]) => a - b).map(([gid, name]) => `${name}:x:${gid}:\n`)
  yield ["/etc/passwd", file(passwd.join(""))]
  yield ["/etc/group", file(group.join(""))]
}

function* ownFiles({ programs }: Distribution, row: ImageRow, hasBuildTools: boolean): Files {
  yield ["/.dockerenv", file("", { mode: 0o755 })]
  for (const [path, names] of Object.entries(programs))
    for (const name of wordsOf(names)) yield [`${path}/${name}`, program]
  for (const name of hasBuildTools ? wordsOf(buildTools) : []) yield [`/usr/bin/${name}`, program]
  for (const name of wordsOf(row.programs)) yield [name.startsWith("/") ? name : `/usr/local/bin/${name}`, program]
  const { uid, gid } = accountOf(wordsOf(row.users)[0] ?? "")
  for (const path of wordsOf(row.folders)) yield [path, folder({ uid, gid })]
  for (const [path, text] of Object.entries(row.files ?? {})) {
    const isOwned = wordsOf(row.folders).some((own) => path.startsWith(`${own}/`))
    yield [path, file(text, { mode: text.startsWith("#!") ? 0o755 : 0o644, ...(isOwned && { uid, gid }) })]
  }
}
