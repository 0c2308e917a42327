// How closely a container follows a real one. It fails where the real one is known to fail, and gets the benefit of
// the doubt where the simulation cannot know.
import { repositoryOf } from "../../../../core/image-name.ts"
import type { Mount } from "../../../../core/model/container-spec.ts"
import { filesImageOf } from "../../../../core/model/data/project-files.ts"
import type { ContainerRequest } from "../../../../nodes/engine/engine.ts"
import { contentsOf } from "../../images/contents.ts"
import type { Policy } from "../../kernel/system.ts"
import { baseOf, type SimulatedContainer } from "./container.ts"

/** What the engines of one simulation share. */
export interface TaskRules {
  /** Whether tasks are strict. Default: true. */
  readonly strict?: boolean
  /** The names of the images that some engine has built, tagged or loaded. */
  readonly built?: Set<string>
  /** Where each reference was first seen. An attempt to push counts as "registry", because outside registries take no pushes. */
  readonly origins?: Map<string, "host" | "registry">
  /** The volumes on which a database has started. Its files are only written at the first query. */
  readonly initialised?: Set<string>
}

/** A container's label with the ports of the server that it stands in for: "80,443", or "*" for all. Rehearsals set it. */
export const standInPortsLabel = "drydock.rehearsal.ports"

/**
 * The label of a container that runs a placeholder instead of its command and health check, because a link has dropped
 * some of its settings. The placeholder serves, or with a value such as "1500 0", exits after 1,500 ms with code 0.
 */
export const placeholderLabel = "drydock.placeholder"

/**
 * Whether a task is strict. A stand-in of a rehearsal or a link never is: it has lost its command and its user, so a
 * failure would say nothing about the real task.
 */
export const isStrictTask = ({ strict = true }: TaskRules, { labels }: ContainerRequest): boolean =>
  strict && (labels[standInPortsLabel] ?? labels[placeholderLabel]) === undefined

/** Whether only the real host has a mount's contents, which may decide what a program does. */
export const isHostFolder = ({ Type, Target = "", VolumeOptions }: Mount): boolean =>
  (Type === "bind" || VolumeOptions?.DriverConfig?.Options?.device !== undefined) &&
  !/^\/(etc\/(localtime|timezone)$|var\/log\b)/.test(Target)

export const isSqlData = ({ Target = "" }: Mount): boolean => /^\/var\/lib\/(postgresql|mysql)/.test(Target)

export function policyOf(container: SimulatedContainer): Policy {
  const { Settings, IsStrict, Request } = container
  if (Settings) return { isExact: true, skipsGaps: false }
  const isKnown = IsStrict === true && contentsOf(baseOf(container)).isListed
  return { isExact: isKnown && !Request.spec.ContainerSpec?.Mounts?.some(isHostFolder), skipsGaps: true }
}

/**
 * Whether a stand-in that only accepts connections runs in place of the image's server. There may be thousands of
 * tasks, so a task's server runs only if it was given something that can change its behaviour.
 */
export function isStandIn(container: SimulatedContainer): boolean {
  const { Settings, Base, Defect, StartupMillis, Request } = container
  if (Defect !== undefined || StartupMillis) return true
  if (Settings) return false

  const { Configs = [], Mounts = [], Secrets, Args, Command, Env, User, ReadOnly } = Request.spec.ContainerSpec ?? {}
  const hasFiles = Base !== undefined || Configs.length > 0 || Mounts.some(filesImageOf)
  const hasOptions =
    Args?.length || Command?.length || User || ReadOnly || Env?.some((pair) => /^\w*(PORT|PASSWORD_FILE)=/.test(pair))
  const hasVolume = Mounts.some((mount) => mount.Source && !isSqlData(mount))
  if (!(hasFiles || hasOptions || hasVolume || Secrets?.length)) return true
  if (policyOf(container).isExact) return false
  return !hasFiles || Mounts.some(({ Type }) => Type === "bind") || !/^(nginx|httpd)(:|$)/.test(baseOf(container))
}

/**
 * Whether a container's server listens only at its image's ports, or at those that the simulation reads from its
 * settings.
 */
export function hasKnownPorts(container: SimulatedContainer): boolean {
  const { Args, Command, Configs, Env, Mounts } = container.Request.spec.ContainerSpec ?? {}
  if (container.StartupMillis || Mounts?.some(isHostFolder)) return false
  const repository = repositoryOf(baseOf(container))
  if (/^(nginx|httpd|redis|postgres)$/.test(repository)) return true

  // These images have settings for their ports that the simulation does not read.
  const isStock = !(container.Base || Args?.length || Command?.length || Configs?.length || Mounts?.some(filesImageOf))
  const known = /^(mysql|mariadb|mongo|memcached|traefik\/whoami|dockersamples\/examplevotingapp_(vote|result))$/
  return isStock && !/PORT/.test(String(Env)) && known.test(repository)
}

/**
 * Whether an image is Postgres 18 or later, which keeps its data in another folder than the catalogue's image declares.
 */
export const hasVersionedData = (base: string): boolean =>
  /^(postgres|postgis\/postgis|pgvector\/pgvector):(pg)?(1[89]|[2-9]\d)\b|^postgres:(latest|alpine|bookworm|trixie)(@|$)/.test(
    base,
  )
