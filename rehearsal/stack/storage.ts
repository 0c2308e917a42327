import { descope, namespaceLabel } from "../../compose/index.ts"
import { isOnDrive, withSlashes } from "../../core/client-path.ts"
import type { ContainerSpec, Mount } from "../../core/model/container-spec.ts"
import { variableOf } from "../../core/model/container-texts.ts"
import { databaseTable } from "../../core/model/data/database-table.ts"
import { isWithin } from "../../core/model/data/databases.ts"
import { useOf } from "../../core/model/mounts.ts"
import { storeOf } from "../../scheduler/data/holdings.ts"
import { unsetFolder } from "../../sim/assumptions/variables.ts"
import { knownOf, savesNothing, settingsOf } from "./known-images.ts"

/** A mount that a service can write to. */
export interface WritableMount {
  /** A volume as the stack file names it, or a path of the host. */
  readonly source: string
  readonly target: string
  /** For a folder, its path on the host, even if it is mounted through a volume's name. */
  readonly path: string
  /**
   * The kind of storage: "local" is a separate volume on each node, "shared" one volume for all nodes, "folder" a host
   * folder, which may be either, and "anonymous" a new volume for each container.
   */
  readonly kind: "local" | "shared" | "folder" | "anonymous"
  /** The volume's driver and options as JSON, for comparisons. */
  readonly driver: string
  /** Whether each replica has its own volume or folder, because the source is a template. */
  readonly isPerReplica: boolean
  /**
   * Whether the mount seems to hold data, rather than settings, code, logs or a cache. A mount without data raises no
   * finding, but still keeps a second replica from being proposed.
   */
  readonly isData: boolean
  /**
   * Whether the mount is an anonymous volume, which each task gets empty, at a path that does not look like logs or a
   * cache.
   */
  readonly isLost: boolean
  /** Whether the mount is a host folder that other hosts are unlikely to share. */
  readonly isOfOneHost: boolean
  /** Whether the mount's path names a network file system, such as /mnt/nfs. */
  readonly isOnNetwork: boolean
}

const system = /\.sock(et)?$|^\/(proc|sys|dev|(var\/)?run)(\/|$)|^\/etc\/(localtime|timezone|hostname|machine-id)$/
const settings =
  /\.(conf|cnf|cfg|ini|ya?ml|toml|xml|properties|template)$|^(\/usr\/local)?\/etc\/|\/(conf(\.d)?|certs?|ssl|tls|provisioning)\/?$/
/** Paths whose contents are recreated when they are lost. */
const scratch = /(^|[/_.-])(logs?|cache|te?mp|node[_-]modules)([/_.-]|$)|\/(vendor|\.next)\/?$|^(\/var)?\/run(\/|$)/
/** Paths whose contents come from a checkout or an image, or are fetched again. */
const supplied = /\.(sh|sql|pem|crt|key|html|js|py|php|env)$|initdb|\/(staticfiles|certbot|clamav|sock(et)?s?)\/?$/

export const writableMounts = (spec: ContainerSpec, namespace: string): ReadonlyArray<WritableMount> =>
  (spec.Mounts ?? []).flatMap((mount) => {
    const { Source = "", Target = "" } = mount
    const use = useOf(mount)
    const isBind = use.hostPath !== undefined
    const isPipe = use.kind === "system" && !isBind
    if (!use.isWritable || use.kind === "tmpfs" || isPipe || system.test(Source)) return []
    const kind = kindOf(mount)
    const isCache =
      !isBind && /(^|[_-])cache([_-]|$)/.test(descope(namespace, Source)) && knownOf(spec).data === undefined
    const isData =
      kind !== "anonymous" &&
      !isCache &&
      !savesNothing(spec) &&
      !scratch.test(Target) &&
      !supplied.test(Target) &&
      !(isBind && settings.test(Target))
    return [
      {
        source: descope(namespace, Source),
        target: Target,
        path: pathOf(mount),
        kind,
        driver: JSON.stringify(mount.VolumeOptions?.DriverConfig ?? {}),
        isPerReplica: Source.includes("{{"),
        isData,
        isLost: Source === "" && !scratch.test(Target),
        isOfOneHost: isOfOneHost(mount),
        isOnNetwork: isOnNetwork(pathOf(mount)),
      },
    ]
  })

/**
 * The host paths that a container mounts and that not every host has by itself, including those behind a volume's name.
 */
export const hostPathsOf = ({ Mounts = [] }: ContainerSpec): ReadonlyArray<string> => [
  ...new Set(
    Mounts.filter((mount) => useOf(mount).kind !== "tmpfs" && kindOf(mount) === "folder")
      .map(pathOf)
      .filter((path) => !system.test(path) && !isOnNetwork(path) && !ofEveryHost.test(path)),
  ),
]

const ofEveryHost =
  /^\/((var\/(log|lib\/docker)|lib\/modules|usr\/share\/zoneinfo|etc\/(os-release|passwd|group|ssl\/certs)).*|tmp|etc|var)?\/?$/

export const readsHostFiles = (spec: ContainerSpec): boolean => hostPathsOf(spec).length > 0

/** Whether a volume's name, or where it is mounted, says that it has logs or a cache. */
export const isExpendable = ({ Mounts = [] }: ContainerSpec, volume: string): boolean =>
  scratch.test(volume) ||
  Mounts.every(({ Source = "", Target = "" }) => !Source.endsWith(volume) || scratch.test(Target))

/** The local volumes that a container mounts, including read-only ones. */
export const localVolumesOf = ({ Mounts = [] }: ContainerSpec, namespace: string): ReadonlyArray<string> =>
  Mounts.flatMap((mount) => (kindOf(mount) === "local" ? descope(namespace, mount.Source ?? "") : []))

function kindOf(mount: Mount): WritableMount["kind"] {
  const { type = "", o = "" } = mount.VolumeOptions?.DriverConfig?.Options ?? {}
  if (!mount.Source || type === "tmpfs") return "anonymous"
  if (useOf(mount).hostPath !== undefined || /\br?bind\b/.test(o)) return "folder"
  // The driver of an external volume is unknown, so only a name such as "nfs" shows that it is shared.
  if (mount.VolumeOptions?.Labels?.[namespaceLabel] === undefined && network.test(mount.Source)) return "shared"
  return storeOf(useOf(mount)) === "volume" && !o.includes("addr=") ? "local" : "shared"
}

const uploads =
  /[/_-](uploads?|media|static|assets|files|public|html|wp-content|images|photos|audios?|videos?|attachments|certs|keys)\/?$/i
const code = /^\/(app|code|(usr\/)?src(\/app)?|var\/www)\/?$/

/**
 * Picks the mount that two writers would most likely damage. Mounts with uploads or code come last, and get
 * `isUploads`: uploads are written once, each under its own name, and code is only read.
 */
export function mostFragile(
  mounts: ReadonlyArray<WritableMount>,
): (WritableMount & { readonly isUploads: boolean }) | undefined {
  const judged = mounts.map((mount) => ({
    ...mount,
    isUploads: uploads.test(mount.target) || (mount.kind === "folder" && code.test(mount.target)),
  }))
  return judged.find(({ isUploads }) => !isUploads) ?? judged[0]
}

/** A path for a report, with `$` in place of the placeholder folder that stands for an unset variable. */
export const pathName = (path: string): string => path.replace(unsetFolder, () => "$")

/** Like `pathName`, but relative if the path is in the folder of the stack's files. */
export const shownPath = (path: string, workingDir: string | undefined): string =>
  workingDir && isWithin(withSlashes(path), withSlashes(workingDir))
    ? `.${withSlashes(path).slice(workingDir.length)}`
    : pathName(path)

/** Names a mount's source: "volume uploads", "folder /srv/db". */
export const mountName = (source: string): string =>
  `${/^[/.$]/.test(source) || isOnDrive(source) ? "folder" : "volume"} ${pathName(source)}`

/** Whether a container has configs or mounted settings files, which may change what its server does. */
export const hasOwnSettings = ({ Configs = [], Secrets = [], Mounts = [] }: ContainerSpec): boolean =>
  Configs.length > 0 ||
  Secrets.some(({ File }) => settings.test(File?.Name ?? "")) ||
  Mounts.some(
    ({ Source = "", Target = "" }) => !system.test(Source) && (settings.test(Target) || /config/.test(Target)),
  )

/** Whether a mount point is a known database's, whatever the image is called. Many programs use /data and /config. */
const isDatabaseFolder = (target: string): boolean =>
  !/^\/(data|config)$/.test(target) && databaseTable.some(({ folders }) => folders.test(target))

/**
 * The source of the bind mount in which a database keeps its data, if other hosts are unlikely to share that folder.
 */
export function boundData(spec: ContainerSpec): string | undefined {
  const { data, state } = knownOf(spec)
  const isData = (target: string): boolean =>
    target === data ||
    isDatabaseFolder(target) ||
    (data === undefined && state === "own" && /^\/(data|bitnami\/.*)$/.test(target))
  const mount = spec.Mounts?.find((one) => kindOf(one) === "folder" && isData((one.Target ?? "").replace(/\/$/, "")))
  return mount && isOfOneHost(mount) ? mount.Source : undefined
}

const network = /nfs|\bnas\b|gluster|gfs|ceph|\befs\b|cifs|smb/i

/**
 * The first `depth` parts of a path. File systems are mounted near the root, while further down, a word such as "nfs"
 * may just be part of a checkout's name.
 */
const headOf = (path: string, depth: number): string => path.split("/", depth + 1).join("/")

const isOnNetwork = (path: string): boolean =>
  network.test(headOf(path, 3)) || /\/(nfs|nas|efs|gluster(fs)?|ceph(fs)?)\d*(\/|$)/i.test(path)

const mayBeShared = (path: string): boolean =>
  isOnNetwork(path) ||
  /^\/(mnt|media|net|unset)\/|\/shared?(\/|$)/.test(path) ||
  /share|cluster|swarm/i.test(headOf(path, 2))

const pathOf = ({ Source = "", VolumeOptions }: Mount): string => VolumeOptions?.DriverConfig?.Options?.device ?? Source

/** Whether a mount is a folder whose path does not suggest that hosts share it. */
const isOfOneHost = (mount: Mount): boolean => kindOf(mount) === "folder" && !mayBeShared(pathOf(mount))

/** Whether a server's own settings may point it to one of its mounts, instead of its image's data folder. */
export function mayUseOtherFolder(spec: ContainerSpec): boolean {
  const { data = "", hasFixedData } = knownOf(spec)
  if (variableOf(spec, "PGDATA") !== undefined) return false
  const named = (settingsOf(spec).match(/(?<![\w./-])\/[\w./-]*/g) ?? []).filter(
    (path) => !data || !isWithin(path, data),
  )
  return writableMounts(spec, "").some(
    ({ target, isData }) =>
      isData &&
      ((hasOwnSettings(spec) && !hasFixedData) || named.some((path) => isWithin(path, target.replace(/\/$/, "")))),
  )
}

/** A container without its mounts of logs, settings and the like below `folders`. Those keep none of the data there. */
export function withoutSideMounts(spec: ContainerSpec, folders: ReadonlyArray<string>): ContainerSpec {
  const isBelow = (target: string): boolean =>
    !folders.includes(target) && folders.some((folder) => isWithin(target, folder))
  const sideTargets = writableMounts(spec, "").flatMap(({ target, isData }) =>
    !isData && isBelow(target.replace(/\/$/, "")) ? target : [],
  )
  return { ...spec, Mounts: (spec.Mounts ?? []).filter(({ Target = "" }) => !sideTargets.includes(Target)) }
}
