import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { type Entry, file, folder, partsOf, pathsTo } from "../../../../core/files/entry.ts"
import type { Instant } from "../../../../core/instant.ts"
import type { ContainerSpec, Mount } from "../../../../core/model/container-spec.ts"
import { containerKeysOf } from "../../../../core/model/labels/values/container-keys.ts"
import { objectAt } from "../../../../nodes/api/http/json.ts"
import type { Disks } from "../../files/disks.ts"
import { SystemError } from "../../files/error.ts"
import { type Mount as FileMount, FileSystem, type User } from "../../files/file-system.ts"
import { defaultLimits, FileTree } from "../../files/file-tree.ts"
import type { Quota } from "../../files/quota.ts"
import { groupId, userError, userOf } from "../../files/users.ts"
import { contentsOf } from "../../images/contents.ts"
import type { Console } from "../../kernel/console.ts"
import type { Kernel } from "../../kernel/kernel.ts"
import type { Process, Program, Run } from "../../kernel/process.ts"
import type { HostAccess } from "../../kernel/system.ts"
import type { NetworkSandbox } from "../networks/sandbox.ts"
import { pairOf } from "../options.ts"
import { tmpfsMounts } from "../volumes/tmpfs.ts"
import { capabilitiesOf } from "./capabilities.ts"
import { baseOf, envOf, hostnameOf, type SimulatedContainer } from "./container.ts"
import { policyOf } from "./policy.ts"

export interface KernelEnvironment {
  readonly disks: Disks
  /** The real memory that the interpreters in all containers of the host may hold together. */
  readonly heap: Quota
  /** Returns a container's network. Undefined if no network is simulated. */
  readonly sandbox?: ((container: SimulatedContainer) => NetworkSandbox | undefined) | undefined
  /** Passed on as the kernel's option `woken`. */
  readonly woken?: () => void
  readonly wallOffset?: (() => number) | undefined
  readonly host?: (container: SimulatedContainer) => HostAccess
}

/** The files of a container, with all that is mounted there. */
export function containerFiles(
  container: SimulatedContainer,
  disks: Disks,
  now: () => Instant,
  system: ReadonlyArray<FileMount> = [],
): FileSystem {
  const spec = container.Request.spec.ContainerSpec ?? {}
  const tree = disks.container(container)
  const Mounts = [...(spec.Mounts ?? []), ...tmpfsMounts(containerKeysOf(container.Request.spec).Tmpfs)]
  const mounts = containerMounts(container, { ...spec, Mounts }, disks)
  for (const mount of mounts) {
    // A mount inside another one needs its mount point there.
    const [outer] = mounts
      .filter(({ path }) => mount.path.startsWith(`${path}/`))
      .sort((a, b) => b.path.length - a.path.length)
    const isFolder = mount.tree.get(mount.source ?? "")?.type !== "file"
    makePlace(tree, mount.path, isFolder)
    if (outer) makePlace(outer.tree, `${outer.source ?? ""}${mount.path.slice(outer.path.length)}`, isFolder)
  }
  const directory = directoryOf(container)
  if (directory) makePlace(tree, directory, true)
  const root = { path: "/", ...disks.observed(tree, { type: "container" }), readOnly: spec.ReadOnly === true }
  return new FileSystem([root, ...mounts, ...system], now)
}

/** The working directory of a container's first process. */
const directoryOf = ({ Request, Defaults }: SimulatedContainer): string | undefined =>
  bytesOf(Request.spec.ContainerSpec?.Dir || Defaults?.WorkingDir || "") || undefined

/** Creates the folder or file that something is mounted at, as an engine does. */
export function makePlace(tree: FileTree, path: string, isFolder: boolean): void {
  const places = pathsTo(path)
  for (const place of places) {
    const entry = tree.get(place)
    if (entry === undefined) tree.set(place, place !== places.at(-1) || isFolder ? folder() : file(""))
    else if (entry.type !== "folder") return
  }
}

function containerMounts(container: SimulatedContainer, spec: ContainerSpec, disks: Disks): ReadonlyArray<FileMount> {
  const volumes = [...container.Volumes]
  const given = filesGiven(container, spec)
  const tree = new FileTree(folder({}, new Map([...given].map(([, entry], at) => [String(at), entry]))))
  return [
    ...(spec.Mounts ?? []).map((mount) => mounted(mount, container, volumes, disks)),
    ...[...given.keys()].map((path, at) => ({ path, tree, source: `/${at}` })),
  ]
}

function mounted(mount: Mount, container: SimulatedContainer, volumes: Array<string>, disks: Disks): FileMount {
  const path = bytesOf(`/${partsOf(mount.Target ?? "").join("/")}`)
  const readOnly = mount.ReadOnly === true
  if (mount.Type === "tmpfs") {
    const { Mode = 0o1777, SizeBytes } = mount.TmpfsOptions ?? {}
    const size = SizeBytes ? [`size=${Math.ceil(SizeBytes / 1_024)}k`] : []
    const words = [
      ...(mount.TmpfsOptions?.Options ?? []).flat(),
      ...String(objectAt(container.Settings?.HostConfig, "Tmpfs")[mount.Target ?? ""]).split(","),
    ]
    const tmpfs = ["nosuid", "nodev", ...(words.includes("exec") ? [] : ["noexec"]), "relatime", ...size].join(",")
    const limits = { ...defaultLimits, bytes: Math.min(defaultLimits.bytes, SizeBytes || defaultLimits.bytes) }
    return { path, tree: new FileTree(folder({ mode: Mode }), limits), readOnly, tmpfs }
  }
  if (mount.Type === "bind") {
    const text = `/${partsOf(mount.Source ?? "").join("/")}`
    // Drydock 0.2.0 stored the path as text, not as bytes.
    const isOld = disks.host.get(text) !== undefined && disks.host.get(bytesOf(text)) === undefined
    const source = isOld ? text : bytesOf(text)
    makePlace(disks.host, source, true)
    return { path, ...disks.observed(disks.host, { type: "host" }), source, readOnly }
  }
  const name = volumes.shift() ?? ""
  const tree = disks.volume(name)
  // An empty volume gets what the image has at its path.
  const own = disks.container(container).get(path)
  const root = tree.get("")
  // An empty mount point does not reset the owner of a volume that was given to another user.
  const isGiven = own?.type === "folder" && own.entries.size === 0 && root?.uid !== 0
  if (
    own?.type === "folder" &&
    root?.type === "folder" &&
    root.entries.size === 0 &&
    !isGiven &&
    !mount.VolumeOptions?.NoCopy
  )
    tree.set("", folder(own, new Map(own.entries)))
  return {
    path,
    ...disks.observed(tree, { type: "volume", name }),
    readOnly,
    ...(mount.VolumeOptions?.Subpath && { source: bytesOf(`/${mount.VolumeOptions.Subpath}`) }),
  }
}

/**
 * A container's resolv.conf. On user-defined networks, the engine's embedded DNS server answers, and forwards to the
 * configured servers.
 */
function resolverOf({ DNSConfig = {} }: ContainerSpec, isDefault: boolean): string {
  const { Nameservers = [], Search = [], Options = ["ndots:0"] } = DNSConfig
  const servers = isDefault && Nameservers.length > 0 ? Nameservers : ["127.0.0.11"]
  const search = Search.length > 0 ? [`search ${Search.join(" ")}`] : []
  return [...servers.map((one) => `nameserver ${one}`), ...search, `options ${Options.join(" ")}`, ""].join("\n")
}

/**
 * The files that the engine gives to a container. Secrets are in /run/secrets and configs in /, unless their target is
 * an absolute path.
 */
function filesGiven({ Request, ...container }: SimulatedContainer, spec: ContainerSpec): ReadonlyMap<string, Entry> {
  const hostname = hostnameOf({ Request, ...container })
  const domain = container.Settings?.Config.Domainname
  const address = Request.networks?.[0]?.addresses[0]?.replace(/\/.*/, "") ?? container.State.Addresses?.[0]?.IPAddress
  const files = new Map<string, Entry>([
    ["/etc/hostname", file(bytesOf(`${hostname}\n`))],
    [
      "/etc/hosts",
      file(
        [
          "127.0.0.1 localhost",
          "::1 localhost ip6-localhost ip6-loopback",
          ...(spec.Hosts ?? []),
          ...(address ? [`${address} ${domain ? `${hostname}.${domain} ` : ""}${hostname}`] : []),
        ]
          .map((line) => bytesOf(`${line.replace(" ", "\t")}\n`))
          .join(""),
      ),
    ],
    ["/etc/resolv.conf", file(resolverOf(spec, container.State.Addresses?.[0]?.Network === "bridge"))],
  ])
  const give = (
    folderPath: string,
    data: string | undefined,
    target: NonNullable<ContainerSpec["Secrets"]>[number]["File"],
  ) => {
    if (target === undefined) return
    const { Name, Mode = 0o444, UID = "0", GID = "0" } = target
    const path = bytesOf(Name.startsWith("/") ? Name : `${folderPath}${Name}`)
    files.set(
      path,
      file(Buffer.from(data ?? "", "base64").toString("latin1"), {
        mode: Mode,
        uid: Number(UID) || 0,
        gid: Number(GID) || 0,
      }),
    )
  }
  for (const { SecretID, File } of spec.Secrets ?? [])
    give("/run/secrets/", Request.secrets?.find(({ id }) => id === SecretID)?.spec.Data, File)
  for (const { ConfigID, File } of spec.Configs ?? [])
    give("/", Request.configs?.find(({ id }) => id === ConfigID)?.spec.Data, File)
  return files
}

/**
 * Whether a container may have more files than its image: lenient tests name node:22 in place of their own image, and a
 * host's folder may hold anything.
 */
export const isLoose = (container: SimulatedContainer): boolean =>
  !policyOf(container).isExact && (container.Base === undefined || container.IsStrict === true)

const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/** Why nothing can run as this user in a container, in the engine's words. */
export const userRefusal = (container: SimulatedContainer, files: FileSystem, user: string): string | undefined =>
  user === "" || contentsOf(baseOf(container)).mayHaveUsers(isLoose(container)) ? undefined : userError(files, user)

export interface ProcessRequest {
  readonly argv: ReadonlyArray<string>
  readonly console: Console
  readonly tty: boolean
  readonly around?: (program: Program) => Program
  /** The program to run, whatever `argv` says. */
  readonly program?: Program
  /** Run with all capabilities. */
  readonly privileged?: boolean
  /** The user, in place of the container's own. */
  readonly user?: string
  readonly directory?: string
  /** Variables in addition to the container's own. */
  readonly env?: ReadonlyArray<string>
}

/** Starts a process in a container from outside. A string is the runtime's error. */
export function startProcess(kernel: Kernel, container: SimulatedContainer, request: ProcessRequest): Process | string {
  const { Defaults = {} } = container
  const spec = container.Request.spec.ContainerSpec ?? {}
  const name = (request.user || spec.User || Defaults.User || contentsOf(baseOf(container)).user || "").replace(
    /^:/,
    "0:",
  )
  const wrong = userRefusal(container, kernel.files, name)
  if (wrong !== undefined) return wrong
  for (const group of policyOf(container).isExact ? (spec.Groups ?? []) : []) {
    const unknown = userRefusal(container, kernel.files, `0:${group}`)
    if (unknown !== undefined) return unknown
  }
  const root = { uid: 0, gid: 0, home: "/root" }
  const account: User & { readonly home: string } =
    name === "" ? root : (userOf(kernel.files, name) ?? { uid: 1_000, gid: 1_000, home: "/" })
  const own = (request.env ?? []).filter((pair) => pair.includes("="))
  const env = new Map([
    ["PATH", defaultPath],
    ["HOSTNAME", hostnameOf(container)],
    ...(request.tty ? [["TERM", "xterm"] as const] : []),
    ...contentsOf(baseOf(container)).env.map(pairOf),
    ...envOf(container),
    ...own.map((pair) => pairOf(bytesOf(pair))),
  ])
  if (!env.has("HOME")) env.set("HOME", account.home)
  const user: User = {
    uid: account.uid,
    gid: account.gid,
    groups: [...(account.groups ?? []), ...(spec.Groups ?? []).flatMap((group) => groupId(kernel.files, group) ?? [])],
    capabilities: capabilitiesOf(
      request.privileged || containerKeysOf(container.Request.spec).Privileged ? { CapabilityAdd: ["ALL"] } : spec,
    ),
  }
  const directory = bytesOf(request.directory ?? "") || directoryOf(container) || "/"
  if (!directory.startsWith("/")) return "Cwd must be an absolute path"
  if (kernel.files.find(directory)?.type !== "folder")
    return `unable to start container process: chdir to cwd ("${textOf(directory)}") set in config.json failed: no such file or directory`
  const argv = request.argv.map(bytesOf)
  const process = kernel.create(undefined, { argv, env, directory, user, descriptors: request.console.descriptors })
  request.console.foreground = process.pid
  try {
    const { program, argv: line } = request.program ? { program: request.program, argv } : kernel.load(process, argv)
    process.argv = line
    process.begin((request.around?.(program) ?? program)(process, line.slice(1)))
    return process
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    const path = pathOf(process, argv[0] ?? "")
    if (path && process.files.find(path)?.type === "file" && process.files.may(path, 1)) {
      // The file exists but is not a program, or its interpreter is missing.
      process.begin(failed(process, `exec ${path}: ${error.message.toLowerCase()}\n`))
      return process
    }
    if (process.pid > 1) kernel.exit(process, 127)
    return `unable to start container process: exec: "${request.argv[0]}": ${startError(request.argv[0] ?? "", error)}`
  }
}

function pathOf(process: Process, name: string): string | undefined {
  try {
    return process.kernel.which(process, name)
  } catch {
    return undefined
  }
}

function* failed(process: Process, text: string): Run<number> {
  yield* process.write(text, 2)
  return 255
}

function startError(name: string, { code, message }: SystemError): string {
  if (code !== "ENOENT") return message.toLowerCase()
  return name.includes("/") ? `stat ${name}: no such file or directory` : "executable file not found in $PATH"
}

/** The error if the user of a program that needs no kernel does not exist. */
export function missingUser(
  now: Instant,
  container: SimulatedContainer,
  { disks }: KernelEnvironment,
): string | undefined {
  const { User = "" } = container.Request.spec.ContainerSpec ?? {}
  if (User === "") return undefined
  const files = containerFiles(container, disks, () => now)
  return userRefusal(container, files, User)
}
