// The fields that a link keeps. `decisions.ts` has those of inputs and requests, and this file those of the values in them.

import type { GoType } from "../../../core/go/json/types.ts"
import { Healthcheck, Mount } from "../../../core/model/container-spec.ts"
import { PortConfig } from "../../../core/model/endpoint.ts"
import { Ipam, NetworkCreate } from "../../../core/model/network.ts"
import { ConfigSpec, SecretSpec } from "../../../core/model/secrets-and-configs.ts"
import { ServiceSpec } from "../../../core/model/service.ts"
import { TaskSpec } from "../../../core/model/task-spec.ts"

/** What a link keeps of a value, or of each item of a list. */
export type Rule =
  /** All of it: a number, a boolean or a word of a fixed list. */
  | "plain"
  /** All of it, because it gives the run its shape. */
  | "name"
  /** A name or ID that something in the run has. Any other text is treated as a value. */
  | "reference"
  /** An image's reference or ID. Any other text, such as a URL with a login, is treated as a value. */
  | "image"
  /** One of Docker's `fixedWords`, or a signal. Any other text is treated as a value. */
  | "word"
  /** What `Texts` keeps. A marker replaces any other string or key, with a slash before it for a `path`. */
  | "value"
  | "path"
  /** Values with a structure: `NAME=value`, a command as one text, a map of labels, and a config's content in base64. */
  | "variable"
  | "command"
  | "labels"
  | "config"
  /** A value that would be refused with markers in it. If it loses anything, a `setting` is left out, and a `lookup` emptied. */
  | "setting"
  | "lookup"
  /** Bytes that arrive in pieces, such as typed keys. They are emptied, since a marker for each piece would spell them out. */
  | "stream"
  /** The files that `Texts` keeps, of a tar archive in base64. */
  | "archive"
  /** Only a marker, even with "Include my values". A `secret` is in base64, and the swarm's own `key` has a placeholder. */
  | "marked"
  | "secret"
  | "key"
  | "login"
  /** Nothing of the field, or for `unshared`, nothing of the whole input. */
  | "omitted"
  | "unshared"
  /** What `decisions.ts` says about such a request. */
  | "request"
  | "engineRequest"

/** The decisions about an object's fields. "*" stands for every key of a map by names. An unlisted field is a `setting`. */
export type Fields = { readonly [field: string]: Decision }

/** A rule, the fields of an object, or a type of the Engine API, whose members are in `apiMembers`. */
export type Decision = Rule | Fields | GoType<unknown>

/** The members of the Engine API's types that have strings, by type or else for all types. An unlisted one is a `setting`. */
export const apiMembers: Readonly<Record<string, Readonly<Record<string, Rule>>>> = {
  "*": { Name: "name", Labels: "labels", Options: "value", DriverOpts: "value" },
  "swarm.NodeSpec": { Labels: "name" },
  "swarm.TaskSpec": { Resources: "name", Placement: "name", Runtime: "word" },
  "swarm.NetworkAttachmentConfig": { Target: "reference", Aliases: "name" },
  "swarm.ContainerSpec": {
    Image: "image",
    Command: "command",
    Args: "command",
    Env: "variable",
    Isolation: "word",
    Privileges: "setting",
    DNSConfig: "setting",
    Ulimits: "setting",
  },
  "v1.HealthcheckConfig": { Test: "command" },
  "api.PullOptions": { RegistryAuth: "login" },
  "mount.Mount": { Type: "word", Target: "path", Source: "path" },
  "mount.TmpfsOptions": { Options: "setting" },
  "swarm.Driver": { Options: "setting" },
  "swarm.SecretReference": { SecretID: "reference", SecretName: "reference" },
  "swarm.ConfigReference": { ConfigID: "reference", ConfigName: "reference" },
  "swarm.SecretReferenceFileTarget": { Name: "path", UID: "word", GID: "word" },
  "swarm.ConfigReferenceFileTarget": { Name: "path", UID: "word", GID: "word" },
  "swarm.SecretSpec": { Data: "secret" },
  "swarm.ConfigSpec": { Data: "config" },
  "swarm.PortConfig": { Name: "setting" },
  "network.CreateRequest": { Driver: "name", Scope: "word", ConfigFrom: "name" },
  "network.IPAM": { Driver: "name" },
  "network.IPAMConfig": { Subnet: "name", IPRange: "name", Gateway: "name" },
  "swarm.CAConfig": { ExternalCAs: "setting", SigningCACert: "omitted", SigningCAKey: "omitted" },
}

/** The words that Docker's requests have in fields which could take any text. */
export const fixedWords: ReadonlySet<string> = new Set([
  ...["0", "default", "local", "swarm", "container", "NONE", "bind", "volume", "tmpfs", "npipe", "cluster"],
  ...["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"],
])

const prefixed = (prefix: string, names: string): ReadonlyArray<string> => names.split(" ").map((name) => prefix + name)

/** The labels that a link keeps with their values, besides the valid ones of `user-labels.ts`. */
export const keptLabels: ReadonlySet<string> = new Set([
  "com.docker.stack.namespace",
  ...prefixed("com.docker.compose.", "project service container-number oneoff network volume"),
  ...prefixed("drydock.", "depends-on triggers retired report-start check.kind check.failure-action keep"),
  ...prefixed("drydock.", "no-retry may-finish may-stop-first stopped one-off placeholder"),
  "com.drydock.version-of",
])

/** The labels whose values are hashes. A link keeps their names. */
export const hashLabels: ReadonlySet<string> = new Set([
  "drydock.run-once",
  "com.drydock.content",
  "com.docker.compose.config-hash",
])

const wanted = { Name: "name", Labels: "labels", Digest: "marked" } as const

export const stack: Fields = {
  Name: "name",
  Networks: NetworkCreate,
  ExternalNetworks: "name",
  Secrets: { ...SecretSpec.members, ...wanted, Data: "secret" },
  Configs: { ...ConfigSpec.members, ...wanted, Data: "config" },
  Services: ServiceSpec,
  Skipped: "name",
  Retired: "name",
}

export const addresses = {
  listenAddr: "name",
  advertiseAddr: "name",
  dataPathAddr: "name",
  availability: "plain",
} as const

export const containerNetwork: Fields = { id: "name", name: "name", aliases: "name", addresses: "name" }

export const container: Fields = {
  name: "name",
  spec: TaskSpec,
  labels: "labels",
  networks: containerNetwork,
  ports: PortConfig,
}

export const imageSettings: Fields = {
  Env: "variable",
  Entrypoint: "command",
  Cmd: "command",
  Healthcheck,
  Labels: "labels",
  ExposedPorts: "name",
}

export const containerSettings: Fields = {
  Config: { ...imageSettings, Image: "name" },
  HostConfig: { NetworkMode: "name", PortBindings: "name", RestartPolicy: "name", Mounts: Mount },
  Endpoints: { "*": { Aliases: "name", IPAMConfig: "name" } },
  RestartPolicy: "name",
}

const local = { Name: "name", Driver: "name", Scope: "word", Labels: "labels", Options: "value" } as const
export const localVolume: Fields = { ...local, Mountpoint: "name", CreatedAt: "name" }
export const localNetwork: Fields = { ...local, Id: "name", Created: "name", IPAM: Ipam, ConfigFrom: "name" }

export const fault: Fields = {
  kind: "plain",
  containerId: "reference",
  error: "value",
  health: "plain",
  op: "plain",
  condition: "plain",
  clean: {},
}

export const httpRequest: Fields = { method: "word", path: "path", body: "value", authorization: "omitted" }

export const sessionOptions: Fields = {
  seed: "name",
  sizes: "name",
  nodes: { name: "name", role: "plain" },
  images: { repository: "name", entrypoint: "command", cmd: "command", healthcheck: Healthcheck, defect: "plain" },
  orchestrator: "plain",
  raftTiming: {},
  raftLimits: {},
}
