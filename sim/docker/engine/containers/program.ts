import { cleanPath } from "../../../../core/go/path.ts"
import { repositoryOf } from "../../../../core/image-name.ts"
import type { Millis } from "../../../../core/instant.ts"
import { namedAnonymousLabel } from "../../../../core/model/data/kept-volumes.ts"
import { contentsOf } from "../../images/contents.ts"
import { durationOf } from "../duration.ts"
import { baseOf, type SimulatedContainer, wordsOf } from "./container.ts"
import { hasVersionedData, isStandIn, placeholderLabel } from "./policy.ts"

/** A piece of a container's output. Its bytes are latin1. */
export interface Print {
  readonly stream: "stdout" | "stderr"
  readonly data: string
}

/** A program that only serves or sleeps. It needs no kernel until a client looks into its container. */
export interface PlainProgram {
  /** When the program exits, and with which code. If undefined, it runs until it is stopped. */
  readonly ends?: { readonly after_ms: Millis; readonly exitCode: number }
  /** For a server: when it starts to accept connections. */
  readonly serves?: { readonly after_ms: Millis }
  /** Whether the program ignores signals. A first process ignores those that it has no handler for. */
  readonly ignoresSignals: boolean
  /** What the program writes when it starts. */
  readonly banner?: string
}

/** How long a container runs if its program fails at the start. */
const badStart_ms: Millis = 500

/** The program of a container that only serves or sleeps. Undefined if its command has to be run. */
export function plainProgram(container: SimulatedContainer): PlainProgram | undefined {
  const { Argv, Banner, Defect, StartupMillis: after_ms = 0 } = container
  if (Defect === "exits") return { ends: { after_ms: badStart_ms, exitCode: 1 }, ignoresSignals: false }
  const placeholder = container.Request.labels[placeholderLabel]
  if (placeholder !== undefined) {
    const [, lifetime, exitCode] = /^(\d{1,9}) (\d{1,3})$/.exec(placeholder) ?? []
    const ends = { after_ms: Number(lifetime), exitCode: Number(exitCode) }
    return { ignoresSignals: false, ...(lifetime ? { ends } : { serves: { after_ms } }) }
  }
  if (Argv.length === 0) {
    const refusal = (container.Settings || container.IsStrict) && misconfiguration(container)
    if (refusal)
      return {
        ends: { after_ms: badStart_ms, exitCode: refusal.exitCode },
        ignoresSignals: false,
        banner: refusal.text,
      }
    // A server that is given settings needs a process, which reads them or warns of them.
    const { TTY, Args = [] } = container.Request.spec.ContainerSpec ?? {}
    const hasSettings = Args.some((word) => /^-|\.conf$/.test(word)) && !isStandIn(container)
    if (serverCommand(container) || (container.Settings && TTY) || hasSettings) return undefined
    return {
      ignoresSignals: false,
      ...(Defect === undefined && { serves: { after_ms } }),
      ...(Banner !== undefined && { banner: Banner }),
    }
  }
  const [name, duration, ...more] = Argv
  const sleeps = name === "sleep" && duration !== undefined && more.length === 0 ? durationOf(duration) : undefined
  if (sleeps === undefined || !isPlain(container)) return undefined
  return { ignoresSignals: true, ...(Number.isFinite(sleeps) && { ends: { after_ms: sleeps, exitCode: 0 } }) }
}

/** Whether a container's command is its first process, and has no terminal. */
const isPlain = ({ Request: { spec } }: SimulatedContainer): boolean =>
  spec.ContainerSpec?.TTY !== true && spec.ContainerSpec?.Init !== true

/** The command line of the image's own server, or undefined if that is not run. */
export function serverCommand(container: SimulatedContainer): ReadonlyArray<string> | undefined {
  const command = isStandIn(container) ? undefined : contentsOf(baseOf(container)).command
  return command && wordsOf(container).length > 0 ? wordsOf(container) : command
}

/** The exit code and message of a server that lacks required settings. */
interface Refusal {
  readonly exitCode: number
  readonly text: string
}

const unusedDataMount =
  "Error: in 18+, the image keeps its data below /var/lib/postgresql, so place a single mount there. Found: /var/lib/postgresql/data (unused mount/volume)"

/** Whether Postgres 18 or later has a mount at the data folder of earlier versions, and no data in its own. */
function hasUnusedDataMount(container: SimulatedContainer): boolean {
  const { Request, MayHaveData } = container
  // The catalogue's image declares that folder for every version, so an unnamed volume there is none of the user's.
  const isAt = (folder: string): boolean =>
    (Request.spec.ContainerSpec?.Mounts ?? []).some(
      ({ Source, Target = "", VolumeOptions }) =>
        cleanPath(Target) === folder && Boolean(Source) && VolumeOptions?.Labels?.[namedAnonymousLabel] === undefined,
    )
  if (!hasVersionedData(baseOf(container)) || !isAt("/var/lib/postgresql/data")) return false
  return !(MayHaveData && isAt("/var/lib/postgresql"))
}

/** The error with which a well-known server exits if its container lacks a required setting. */
export function misconfiguration(container: SimulatedContainer): Refusal | undefined {
  const env = [...(container.Defaults?.Env ?? []), ...(container.Request.spec.ContainerSpec?.Env ?? [])]
  const repository = repositoryOf(baseOf(container))
  const has = (pattern: RegExp): boolean => env.some((pair) => pattern.test(pair))
  // The web page starts its example before it has loaded the contents of images.
  const mayLack = repository === "postgres" ? !has(/^POSTGRES_PASSWORD=./) : /sql|db|postg|pg/.test(repository)
  const needs = mayLack ? contentsOf(baseOf(container)).needs : undefined
  if (needs?.message && !container.MayHaveData && !env.some((pair) => /=./.test(pair) && needs.pattern.test(pair)))
    return { exitCode: 1, text: needs.message }
  if (hasUnusedDataMount(container) && !has(/^PGDATA=(?!\/var\/lib\/postgresql\/\d+\/docker$)./))
    return { exitCode: 1, text: unusedDataMount }
  if (repository === "mysql" && has(/^MYSQL_USER=root$/))
    return {
      exitCode: 1,
      text: '[ERROR] [Entrypoint]: MYSQL_USER="root", MYSQL_USER and MYSQL_PASSWORD are for configuring a regular user and cannot be used for the root user',
    }
  if (
    repository === "mongo" &&
    has(/^MONGO_INITDB_ROOT_USERNAME(_FILE)?=./) !== has(/^MONGO_INITDB_ROOT_PASSWORD(_FILE)?=./)
  )
    return {
      exitCode: 1,
      text: "error: missing 'MONGO_INITDB_ROOT_USERNAME' or 'MONGO_INITDB_ROOT_PASSWORD'\n       both must be specified for a user to be created",
    }
  if (repository !== "registry" || !env.includes("REGISTRY_AUTH=htpasswd")) return undefined
  const missing = ["realm", "path"].find(
    (key) => !env.some((pair) => pair.startsWith(`REGISTRY_AUTH_HTPASSWD_${key.toUpperCase()}=`)),
  )
  const why = `"${missing}" must be set for htpasswd access controller`
  return missing ? { exitCode: 2, text: `panic: unable to configure authorization (htpasswd): ${why}` } : undefined
}

/** A container's command line, with the entrypoint that only the table of images knows in front of it. */
export function withEntrypoint(container: SimulatedContainer): ReadonlyArray<string> {
  const { Argv, Defaults, Request } = container
  const hasOwn = Request.spec.ContainerSpec?.Command?.length || Defaults?.Entrypoint?.length
  const entrypoint = hasOwn ? undefined : contentsOf(baseOf(container)).entrypoint
  return entrypoint ? [entrypoint, ...Argv] : Argv
}
