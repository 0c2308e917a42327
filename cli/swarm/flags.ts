import * as Result from "effect/Result"
import type { ClusterSpec, ExternalCa } from "../../core/model/cluster.ts"
import { readFileSync } from "../../core/platform/files.ts"
import { messageOf } from "../../core/thrown.ts"
import { duration, type FlagValues, int, many, uint } from "../args/flag.ts"
import { csvFields, cut } from "../service/options/key-value.ts"

export const caFlags = {
  "cert-expiry": duration("Validity period for node certificates (ns|us|ms|s|m|h) (default 2160h0m0s)"),
  "external-ca": many("external-ca", "Specifications of one or more certificate signing endpoints", parseExternalCa),
}

/** Options that `swarm init` and `swarm update` share. */
export const swarmFlags = {
  ...caFlags,
  "dispatcher-heartbeat": duration("Dispatcher heartbeat period (ns|us|ms|s|m|h) (default 5s)"),
  "max-snapshots": uint("Number of additional Raft snapshots to retain"),
  "snapshot-interval": uint("Number of log entries between Raft snapshots (default 10000)"),
  "task-history-limit": int("Task history retention limit (default 5)"),
}

/** The cluster spec with the options applied. `trustRoot` is the default certificate of an external CA. */
export function withSwarmFlags(
  spec: ClusterSpec,
  flags: FlagValues<typeof swarmFlags>,
  trustRoot: string | undefined,
): ClusterSpec {
  const { "task-history-limit": history, "dispatcher-heartbeat": heartbeat } = flags
  const { "max-snapshots": kept, "snapshot-interval": interval } = flags
  const changed = {
    ...spec,
    ...(history !== undefined && {
      Orchestration: { ...spec.Orchestration, TaskHistoryRetentionLimit: history },
    }),
    ...(heartbeat !== undefined && { Dispatcher: { ...spec.Dispatcher, HeartbeatPeriod: heartbeat } }),
    Raft: {
      ...spec.Raft,
      ...(kept !== undefined && { KeepOldSnapshots: kept }),
      ...(interval !== undefined && { SnapshotInterval: interval }),
    },
  }
  return withCaFlags(changed, flags, trustRoot)
}

export function withCaFlags(
  spec: ClusterSpec,
  { "cert-expiry": expiry, "external-ca": external }: FlagValues<typeof caFlags>,
  trustRoot: string | undefined,
): ClusterSpec {
  return {
    ...spec,
    CAConfig: {
      ...spec.CAConfig,
      ...(expiry !== undefined && { NodeCertExpiry: expiry }),
      ...(external.length > 0 && {
        ExternalCAs: external.map((ca) => ({ ...ca, CACert: ca.CACert || (trustRoot ?? "") })),
      }),
    },
  }
}

function parseExternalCa(text: string): Result.Result<ExternalCa, string> {
  let protocol = false
  let url: string | undefined
  let CACert = ""
  const Options: Record<string, string> = {}
  for (const field of csvFields(text)) {
    if (!field.includes("=")) return Result.fail(`invalid field '${field}' must be a key=value pair`)
    const [key, value] = cut(field)
    const name = key.toLowerCase()
    if (name === "protocol") {
      if (value.toLowerCase() !== "cfssl") return Result.fail(`unrecognized external CA protocol ${value}`)
      protocol = true
    } else if (name === "url") url = value
    else if (name === "cacert") {
      const read = readPem(value)
      if (Result.isFailure(read)) return Result.fail(`unable to read CA cert for external CA: ${read.failure}`)
      CACert = read.success
    } else Options[key] = value
  }
  if (!protocol) return Result.fail("the external-ca option needs a protocol= parameter")
  if (url === undefined) return Result.fail("the external-ca option needs a url= parameter")
  return Result.succeed({ Protocol: "cfssl", URL: url, Options, CACert })
}

/** Reads a PEM file. */
export function readPem(path: string): Result.Result<string, string> {
  try {
    const content = readFileSync(path, "utf8")
    return /-----BEGIN [^-]+-----[\s\S]+-----END [^-]+-----/.test(content)
      ? Result.succeed(content)
      : Result.fail("file contents must be in PEM format")
  } catch (error) {
    const missing = error instanceof Error && "code" in error && error.code === "ENOENT"
    return Result.fail(`open ${path}: ${missing ? "no such file or directory" : messageOf(error)}`)
  }
}
