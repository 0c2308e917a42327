import { apiError } from "../errors.ts"
import {
  always,
  bool,
  bytes,
  duration,
  explicit,
  fileMode,
  ignored,
  int,
  int64,
  invalid,
  listOf,
  made,
  open,
  own,
  pointer,
  printed,
  since,
  struct,
  type TypeOf,
  text,
  textOf,
  texts,
  word,
} from "../go/json/types.ts"
import { driver } from "./common.ts"

const file = (kind: string) =>
  struct(`swarm.${kind}ReferenceFileTarget`, {
    Name: always(text),
    UID: always(text),
    GID: always(text),
    Mode: always(fileMode),
  })

export const SecretReference = struct("swarm.SecretReference", {
  File: pointer(file("Secret")),
  SecretID: always(text),
  SecretName: always(text),
})
export interface SecretReference extends TypeOf<typeof SecretReference> {}

/** The file of a secret or config in the container. Mode is a number (0444 is 292). */
export type FileTarget = NonNullable<SecretReference["File"]>

export const ConfigReference = made(
  struct("swarm.ConfigReference", {
    File: pointer(file("Config")),
    Runtime: since("1.40", pointer(struct("swarm.ConfigReferenceRuntimeTarget", {}))),
    ConfigID: always(text),
    ConfigName: always(text),
  }),
  (reference) => {
    const both = reference.File && reference.Runtime
    if (!both && (reference.File || reference.Runtime)) return reference
    const why = both ? "cannot specify both File and Runtime" : "either File or Runtime should be set"
    return apiError(400, `invalid Config: ${why}`)
  },
)
export interface ConfigReference extends TypeOf<typeof ConfigReference> {}

const mountTypes = ["bind", "volume", "tmpfs", "npipe", "cluster"] as const
const propagations = ["private", "rprivate", "shared", "rshared", "slave", "rslave"] as const

export const Mount = struct("mount.Mount", {
  Type: printed(open(word("mount.Type", mountTypes, { anyCase: true, refusal: invalid("MountType"), usual: "bind" }))),
  Source: text,
  Target: text,
  ReadOnly: bool,
  Consistency: ignored(textOf("mount.Consistency")),
  BindOptions: made(
    struct("mount.BindOptions", {
      Propagation: open(
        word("mount.Propagation", propagations, { anyCase: true, refusal: invalid("MountPropagation") }),
      ),
      NonRecursive: bool,
      CreateMountpoint: ignored(bool),
      ReadOnlyNonRecursive: ignored(bool),
      ReadOnlyForceRecursive: ignored(bool),
    }),
    (options) => (options.NonRecursive ? { Propagation: "rprivate", ...options } : options),
  ),
  VolumeOptions: pointer(
    struct("mount.VolumeOptions", {
      NoCopy: bool,
      Labels: texts,
      Subpath: text,
      DriverConfig: pointer(driver("mount")),
    }),
  ),
  ImageOptions: ignored(struct("mount.ImageOptions", { Subpath: text })),
  TmpfsOptions: pointer(
    struct("mount.TmpfsOptions", {
      SizeBytes: int64,
      Mode: fileMode,
      Options: since("1.46", listOf(listOf(text))),
    }),
  ),
  ClusterOptions: ignored(struct("mount.ClusterOptions", {})),
})
export interface Mount extends TypeOf<typeof Mount> {}

/** A container's health check. Durations are in nanoseconds. Where one is 0 or absent, the image's applies. */
export const Healthcheck = struct("v1.HealthcheckConfig", {
  Test: listOf(text),
  Interval: duration,
  Timeout: duration,
  StartPeriod: duration,
  StartInterval: since("1.44", duration),
  Retries: int,
})
export interface Healthcheck extends TypeOf<typeof Healthcheck> {}

export const DnsConfig = struct("swarm.DNSConfig", {
  Nameservers: listOf(text),
  Search: listOf(text),
  Options: listOf(text),
})
export interface DnsConfig extends TypeOf<typeof DnsConfig> {}

const CredentialSpec = made(
  struct("swarm.CredentialSpec", {
    Config: since("1.40", printed(text)),
    File: printed(text),
    Registry: printed(text),
  }),
  (spec) => {
    const given = Object.values(spec).filter((source) => source !== "")
    if (given.length === 1) return spec
    const why =
      given.length === 0
        ? 'must either provide "file", "registry", or "config" for credential spec'
        : 'cannot specify both "file", "registry", or "config" credential specs'
    return apiError(400, `invalid CredentialSpec: ${why}`)
  },
)

export const Privileges = struct("swarm.Privileges", {
  CredentialSpec: explicit(pointer(CredentialSpec)),
  SELinuxContext: explicit(
    pointer(
      struct("swarm.SELinuxContext", {
        Disable: printed(bool),
        User: printed(text),
        Role: printed(text),
        Type: printed(text),
        Level: printed(text),
      }),
    ),
  ),
  Seccomp: since(
    "1.44",
    explicit(
      pointer(
        struct("swarm.SeccompOpts", {
          Mode: printed(open(word("swarm.SeccompMode", ["default", "unconfined", "custom"], { usual: "default" }))),
          Profile: bytes,
        }),
      ),
    ),
  ),
  AppArmor: since(
    "1.44",
    explicit(
      pointer(
        struct("swarm.AppArmorOpts", {
          Mode: printed(open(word("swarm.AppArmorMode", ["default", "disabled"], { usual: "default" }))),
        }),
      ),
    ),
  ),
  NoNewPrivileges: since("1.44", printed(bool)),
})
export interface Privileges extends TypeOf<typeof Privileges> {}

export const Ulimit = struct("units.Ulimit", { Name: always(text), Hard: always(int64), Soft: always(int64) })
export interface Ulimit extends TypeOf<typeof Ulimit> {}

/** The spec of a task's container. Command is the entry point, Args are its arguments. */
export const ContainerSpec = struct("swarm.ContainerSpec", {
  Image: text,
  Labels: texts,
  Command: listOf(text),
  Args: listOf(text),
  Hostname: text,
  Env: listOf(text),
  Dir: text,
  User: text,
  Groups: listOf(text),
  Privileges: explicit(pointer(Privileges)),
  Init: explicit(pointer(bool)),
  StopSignal: text,
  TTY: bool,
  OpenStdin: bool,
  ReadOnly: bool,
  Mounts: listOf(Mount),
  StopGracePeriod: explicit(pointer(duration)),
  Healthcheck: explicit(pointer(Healthcheck)),
  Hosts: listOf(text),
  DNSConfig: explicit(pointer(DnsConfig)),
  Secrets: listOf(SecretReference, "*"),
  Configs: listOf(ConfigReference, "*"),
  Isolation: open(word("container.Isolation", ["default", "process", "hyperv"], { anyCase: true, usual: "default" })),
  Sysctls: since("1.40", texts),
  CapabilityAdd: since("1.41", listOf(text)),
  CapabilityDrop: since("1.41", listOf(text)),
  Ulimits: since("1.41", listOf(Ulimit, "*")),
  OomScoreAdj: since("1.46", int64),
  /** Registry credentials from the client (X-Registry-Auth). Never shown. */
  PullOptions: own(struct("api.PullOptions", { RegistryAuth: text })),
})
export interface ContainerSpec extends TypeOf<typeof ContainerSpec> {}
