import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import type { KnownImage } from "../../sim/docker/images/facts.ts"
import { factsOf, wellKnownName } from "../../sim/docker/images/look-up.ts"

/** A container's command and its variables, one per line. */
export const settingsOf = (spec: ContainerSpec): string => [commandOf(spec), ...(spec.Env ?? [])].join("\n")

const beforeProgram =
  /^(["'\s]|(\S*\/)?(ba|da|a)?sh -\w*c\s|(exec|do|then|else|until|while|if|!|timeout \d+|\w+=\S*)\s)+/

/** The programs that a command line starts, without their folders. */
export const programsIn = (command: string): ReadonlyArray<string> =>
  command.split(/[;&|\n(]+/).flatMap((part) => /^(?:\S*\/)?([\w.-]+)/.exec(part.replace(beforeProgram, ""))?.[1] ?? [])

const servers =
  /(^|[\s/])(postgres|mysqld|mariadbd|mongod|redis-server|valkey-server|rabbitmq-server|prometheus|influxd|nginx|traefik|apache2-foreground|start(-dev)?|run(\.sh)?|(docker-)?entrypoint\.sh)(\s|$)/
const clients =
  /^(pg_\w+|psql|(create|drop)(db|user)|mysql(dump|admin|import)?|mariadb(-dump|-admin)?|mongo(sh|dump|restore|import|export)?|(redis|valkey)-cli|rabbitmq(admin|ctl)|kafka-(topics|configs|acls)(\.sh)?|cqlsh|clickhouse-client|cypher-shell|etcdctl|influx|sqlcmd|mc|curl)$/

/**
 * Whether a container runs a client that comes with a server's image. Its arguments may name the server:
 * `pg_dump -U postgres`.
 */
export function runsClient(spec: ContainerSpec): boolean {
  const programs = programsIn(commandOf(spec))
  return programs.some((name) => clients.test(name)) && !programs.some((name) => servers.test(name))
}

/** Whether a container runs its image's server. */
export function runsServer(spec: ContainerSpec): boolean {
  const command = commandOf(spec)
  return /^(-|$)/.test(command) || (servers.test(command) && !runsClient(spec))
}

/**
 * Whether a container runs a script of its own in a database's image, and names no server. That is how a client is
 * often run.
 */
export function mayRunClient(spec: ContainerSpec): boolean {
  const command = commandOf(spec)
  if (factsOf(spec.Image ?? "").clientPort === undefined || /^(-|$)/.test(command)) return false
  const startsServer = programsIn(command).some((name) => servers.test(name) && !/^(run|entrypoint)\.sh$/.test(name))
  return !startsServer && (runsClient(spec) || /\.sh\b/.test(command))
}

/** Whether a container is a Redis that is configured not to save anything. */
export function savesNothing({ Command = [], Args = [] }: ContainerSpec): boolean {
  const command = [...Command, ...Args].map((word) => word || '""').join(" ")
  return /--save (""|'')/.test(command) && !/appendonly"? "?yes|\.conf/.test(command)
}

const cache = new WeakMap<ContainerSpec, KnownImage>()

/**
 * What the table of well-known images says about a container. If it runs another program than its image's server, only
 * the facts about the image apply.
 */
export function knownOf(spec: ContainerSpec): KnownImage {
  const known = cache.get(spec) ?? lookUp(spec)
  cache.set(spec, known)
  return known
}

function lookUp(spec: ContainerSpec): KnownImage {
  const { Image = "" } = spec
  const known = factsOf(Image, commandOf(spec))
  const { hasCheck, role, migratesOneWay } = known
  if (known.isListed ? !runsServer(spec) : runsClient(spec))
    return { hasCheck, ...(role && { role }), ...(migratesOneWay && { migratesOneWay }) }
  // Bitnami's build of a program needs no less memory than the official one.
  const program = /^bitnami(?:legacy)?\/(\w+)$/.exec(wellKnownName(Image))?.[1]
  const memory_min = program && (factsOf(program).memory_min ?? factsOf(`apache/${program}`).memory_min)
  return memory_min && runsServer(spec) ? { ...known, memory_min } : known
}
