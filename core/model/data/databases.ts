// Which services are databases, and where they keep their data.

import { cleanPath } from "../../go/path.ts"
import type { ContainerSpec } from "../container-spec.ts"
import { imageNameLabel } from "../labels/project-labels.ts"
import { deployedImageLabel } from "../lifecycle.ts"
import { type MountUse, usesOf } from "../mounts.ts"
import type { ServiceSpec } from "../service.ts"
import { isShipped } from "../shipped-image.ts"
import { callsOf } from "./command-line.ts"
import { type DatabaseRow, databaseTable } from "./database-table.ts"

export const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)

/** An image's name without its tag and digest. */
export const repositoryOf = (image: string): string => image.replace(/(:[^/@]+)?(@.*)?$/, "")

/** The name by which a service's image is recognized. A shipped image is named after its service, which proves nothing. */
export function imageNameOf({ Labels, TaskTemplate }: ServiceSpec): string {
  const image = Labels?.[deployedImageLabel] ?? TaskTemplate.ContainerSpec?.Image ?? ""
  return isShipped(image) ? (Labels?.[imageNameLabel] ?? "") : image
}

const imagePatterns = databaseTable.map(({ images }) => new RegExp(`(^|/)(${images})$`))

export function rowOfImage(image: string): DatabaseRow | undefined {
  const repository = repositoryOf(image)
  return databaseTable[imagePatterns.findIndex((pattern) => pattern.test(repository))]
}

/** The known database that is recognized by one of these writable mount points, if any. */
export const rowOfFolders = (targets: ReadonlyArray<string>): DatabaseRow | undefined =>
  databaseTable.find(({ recognizedAt }) => targets.some((target) => recognizedAt?.test(target)))

const rowOfService = (spec: ServiceSpec): DatabaseRow | undefined =>
  rowOfImage(imageNameOf(spec)) ??
  rowOfFolders(usesOf(spec).flatMap(({ target, isWritable }) => (isWritable ? target : [])))

export const isKnownDatabase = (spec: ServiceSpec): boolean => rowOfService(spec) !== undefined

/** The data directory that a flag or a variable has chosen. */
export function chosenFolder(
  { flag, variable, servers, clients }: DatabaseRow,
  { Env = [], Command = [], Args = [] }: ContainerSpec,
): string | undefined {
  const words = [...Command, ...Args]
  const pathAfter = (name: string, among = words) =>
    new RegExp(`(?:^|\\s)(?:${name})[= ]["']?(/[^\\s;,"']+)`).exec(among.join(" "))?.[1]
  // Ignore the flags of clients: a standby's pg_basebackup has the same flag, and may write elsewhere.
  const calls = flag && pathAfter(flag.source) ? callsOf(words) : []
  const hasServer = calls.some(({ program }) => servers.test(program))
  const flags = hasServer ? calls.flatMap(({ program, args }) => (clients?.test(program) ? [] : args)) : words
  const inEnv = variable && Env.find((pair) => pair.startsWith(`${variable}=/`))?.slice(variable.length + 1)
  const path = (flag && pathAfter(flag.source, flags)) ?? (variable && pathAfter(variable)) ?? inEnv?.split(",")[0]
  return path && cleanPath(path)
}

/** Whether the database usually keeps its data at this mount point. Bitnami's images use a folder below /bitnami. */
export const isUsualFolder = ({ folders }: DatabaseRow, target: string): boolean =>
  folders.test(target) || target === "/bitnami"

/** Whether a known database keeps its data in this mount. */
export function isDataFolder(spec: ServiceSpec, { target, isWritable }: MountUse): boolean {
  const row = isWritable ? rowOfService(spec) : undefined
  if (row === undefined) return false
  const chosen = chosenFolder(row, spec.TaskTemplate.ContainerSpec ?? {})
  return chosen === undefined ? isUsualFolder(row, target) : isWithin(chosen, target)
}

export const initFolder = "/docker-entrypoint-initdb.d"

/** The databases whose images run the init scripts in `initFolder`. */
const importers = databaseTable.filter(({ family }) => /^(postgres|mysql|mongo|clickhouse|influxdb|solr)$/.test(family))

/**
 * The folder in which a container's init scripts would put their data. `targets` are the mount points of its mounts and
 * its image's volumes.
 */
export function importFolderOf(container: ContainerSpec, targets: ReadonlyArray<string>): string | undefined {
  const paths = targets.map(cleanPath).filter((path) => path !== "/config")
  const own = importers.find(({ folders }) => paths.some((path) => folders.test(path)))
  const chosen = (own ? [own] : importers).map((row) => chosenFolder(row, container)).find(Boolean)
  // A mount above the data folder does not get the data, if the image has a volume at that folder.
  const usual = paths.filter((path) => own?.folders.test(path))
  return chosen ?? usual.find((path) => !usual.some((inner) => inner !== path && isWithin(inner, path)))
}

/** What a database finds at its start if its data folder is empty: init scripts to run, or none. */
export type FirstStart = "import" | "empty"

/** How a first import has ended. "cut" means that its container ended before its scripts did. */
export const importEnds = ["done", "cut", "unknown"] as const

export type ImportEnd = (typeof importEnds)[number]

/**
 * What a container's log shows of its import, so far.
 *
 * - "cut": the official entrypoint has begun a script. It would log the end of all.
 * - "begun": a script has begun, and its entrypoint may end the scripts without a line that is known here.
 * - "served": a server has started since. That is the end, unless later lines show that a script has restarted it.
 */
export type LoggedImport = ImportEnd | "begun" | "served"

const scriptLine = /(\/usr\/local\/bin\/docker-entrypoint\.sh: )?\b(?:running|sourcing) \/docker-entrypoint-initdb\.d\//
const serverLine = /ready to accept connections|ready for connections|waiting for connections/i

/** What `pg_ctl` prints when a script has restarted the server. The final server runs in the foreground. */
const startedByScript = "server started"

/** What is known of an import after the next line of its container's log. Nothing else shows that once it has exited. */
export function importEndAfter(known: LoggedImport, line: string): LoggedImport {
  if (known === "done" || /init process (complete|done)/i.test(line)) return "done"
  const script = scriptLine.exec(line)
  if (script) return script[1] ? "cut" : "begun"
  if (known === "served" && line.trim() === startedByScript) return "begun"
  return known !== "unknown" && serverLine.test(line) ? "served" : known
}

const officialImage = /^((docker\.io\/)?library\/|docker\.io\/)?(postgres|mysql|mariadb|mongo)$/

/** Whether a service is sure to log the end of its import: it lets an official image's own entrypoint start the server. */
export function logsEndOfImport(spec: ServiceSpec): boolean {
  const { Command = [], Args: [first = "-"] = [], Image = "" } = spec.TaskTemplate.ContainerSpec ?? {}
  const isOfficial = !isShipped(Image) && officialImage.test(repositoryOf(imageNameOf(spec)))
  return isOfficial && Command.length === 0 && /^(-|(postgres|mysqld|mariadbd|mongod)$)/.test(first)
}

/**
 * Whether a database's health check connects over TCP. During its first import a database listens only on its socket,
 * so such a check passes only after the import.
 */
export function checksOverTcp({ Healthcheck }: ContainerSpec = {}): boolean {
  const test = Healthcheck?.Test?.join(" ") ?? ""
  const host = /\s(?:-h\s*|--host[= ])["']?([^\s"']+)/.exec(test)?.[1]
  if (host === undefined) return /postgres(ql)?:\/\/[^/]|--protocol[= ]tcp|healthcheck\.sh.* --connect/i.test(test)
  // Mongo listens on the loopback address even during its import.
  if (/\bmongo(sh)?\b/.test(test) && /^(localhost|127\.)/.test(host)) return false
  // To MySQL's clients, localhost means the socket.
  return !host.startsWith("/") && (host !== "localhost" || /pg_isready|psql/.test(test))
}
