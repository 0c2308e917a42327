import * as Result from "effect/Result"
import { type Answer, type ApiError, apiError, outOfSequence, refuseRpc, rpcError } from "../../../core/errors.ts"
import { base64Error } from "../../../core/go/base64.ts"
import { newId } from "../../../core/id.ts"
import { limits } from "../../../core/limits.ts"
import type { Config, ConfigSpec, Secret, SecretSpec } from "../../../core/model/secrets-and-configs.ts"
import type { Service } from "../../../core/model/service.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { ControlContext } from "./context.ts"
import { withShownVersion } from "./context.ts"
import { formerUsersOf } from "./data-users.ts"
import { hasLabels, unknownFilter, valuesOf } from "./filters.ts"
import { type Listing, listing } from "./listing.ts"
import type { Filters } from "./request.ts"
import { byName, resolve } from "./resolve.ts"

/*
 * Secrets and configs: a name, labels, and data in base 64 that never changes. Two things are special about secrets:
 * their data is never shown, only given to the tasks that use them, and their spec may name a driver.
 */

type DataTable = "secrets" | "configs"
type DataObject = Secret | Config
type DataSpec = SecretSpec | ConfigSpec

const kinds = {
  secrets: { kind: "secret", maxBytes: limits.secretBytes },
  configs: { kind: "config", maxBytes: limits.configBytes },
} as const

export function listData({ tx }: ControlContext, table: DataTable, filters: Filters): Answer<Listing<DataObject>> {
  const error = unknownFilter(filters, ["names", "name", "id", "label"])
  if (error) return Result.fail(error)
  return Result.succeed(
    listing<DataObject, DataObject>({
      reader: tx,
      objects: tx.all(table),
      matches: (object) => dataMatches(object, filters),
      render: (object) => shown(table, object),
    }),
  )
}

export const inspectData = ({ tx }: ControlContext, table: DataTable, name: string): Answer<DataObject> =>
  Result.map(resolve(tx, table, name), (object) => shown(table, object))

export function createData(
  { tx, random }: ControlContext,
  table: DataTable,
  spec: DataSpec,
): Answer<{ readonly ID: string }> {
  const { kind } = kinds[table]
  const error = fileError(table, spec)
  if (error) return Result.fail(error)
  if (byName(tx, table, spec.Name).length > 0) return refuseRpc("AlreadyExists", `${kind} ${spec.Name} already exists`)
  const { ID } = tx.create(table, { ID: newId(random), Spec: { ...spec, Labels: spec.Labels ?? {} } })
  return Result.succeed({ ID })
}

export function fileError(table: DataTable, spec: DataSpec): ApiError | undefined {
  const { kind, maxBytes } = kinds[table]
  return (
    fileNameError(spec.Name) ??
    ("Driver" in spec && spec.Driver ? driverError(spec.Driver.Name) : dataError(kind, spec.Data, maxBytes))
  )
}

/** Updates a secret or config. Only labels can change. */
export function updateData(
  { tx }: ControlContext,
  table: DataTable,
  name: string,
  version: number,
  spec: DataSpec,
): Answer<null> {
  const found = resolve(tx, table, name)
  if (Result.isFailure(found)) return Result.fail(found.failure)
  const object = found.success
  if (!changesOnlyLabels(object.Spec, spec)) return Result.fail(onlyLabels)
  if (version !== object.Version.Index) return Result.fail(outOfSequence)
  tx.update(table, { ...object, Spec: { ...object.Spec, Labels: spec.Labels ?? {} } })
  return Result.succeed(null)
}

export function removeData({ tx, isRelease }: ControlContext, table: DataTable, name: string): Answer<null> {
  const found = resolve(tx, table, name)
  if (Result.isFailure(found)) return Result.fail(found.failure)
  const { ID, Spec } = found.success
  const { kind } = kinds[table]
  const error = inUseError(kind, Spec.Name, tx.find("services", kind, ID))
  if (error) return Result.fail(error)
  // A release removes only the versions that no rollback needs, and replaces their tasks.
  const isGuarded = !isRelease && policyOf(tx).guardsRollbackFiles
  const stillNeeded = inUseError(kind, Spec.Name, isGuarded ? formerUsersOf(tx, ID) : [])
  if (stillNeeded)
    return Result.fail({ ...stillNeeded, message: `${stillNeeded.message}, until the update has completed` })
  tx.delete(table, ID)
  return Result.succeed(null)
}

/** An object as clients see it. */
function shown(table: DataTable, object: DataObject): DataObject {
  if (table === "configs") return withShownVersion(object)
  const { Data: _, ...spec } = object.Spec
  return withShownVersion({ ...object, Spec: spec })
}

/** The error for a secret with a driver. Managers do not call secret plugins, whether the engine has them or not. */
const driverError = (name: string | undefined): ApiError =>
  name
    ? rpcError("InvalidArgument", `unsupported driver "${name}": secret drivers are not supported`)
    : rpcError("InvalidArgument", "secret driver must have a name")

const namePattern = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-_.]*[a-zA-Z0-9])?$/
const badName =
  "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]"

export function fileNameError(name: string): ApiError | undefined {
  if (name === "") return rpcError("InvalidArgument", "name must be provided")
  return name.length > 64 || !namePattern.test(name) ? rpcError("InvalidArgument", badName) : undefined
}

/** The error for data that is not base 64, is empty, or is not below `limit` bytes. */
function dataError(kind: string, data: string | undefined, limit: number): ApiError | undefined {
  const text = (data ?? "").replace(/[\r\n]/g, "")
  const invalidAt = base64Error(text)
  if (invalidAt !== undefined) return apiError(400, `illegal base64 data at input byte ${invalidAt}`)
  const size = byteLength(text)
  if (size >= 1 && size < limit) return undefined
  return rpcError("InvalidArgument", `${kind} data must be larger than 0 and less than ${limit} bytes`)
}

const byteLength = (base64: string): number => {
  const padding = base64.endsWith("==") ? 2 : base64.endsWith("=") ? 1 : 0
  return Math.max(0, (base64.length / 4) * 3 - padding)
}

export const onlyLabels = rpcError("InvalidArgument", "only updates to Labels are allowed")

/** Whether an update leaves the name and the data as they were. Absent or empty data is no change. */
const changesOnlyLabels = (before: DataSpec, after: DataSpec): boolean =>
  before.Name === after.Name && (after.Data === undefined || after.Data === "" || after.Data === before.Data)

function inUseError(kind: string, name: string, users: ReadonlyArray<Service>): ApiError | undefined {
  if (users.length === 0) return undefined
  const names = users.map((service) => service.Spec.Name).join(", ")
  const services = users.length === 1 ? "service" : "services"
  return rpcError("InvalidArgument", `${kind} '${name}' is in use by the following ${services}: ${names}`)
}

/**
 * Whether a secret or config matches the filters. Unlike in other lists, names, name prefixes and ID prefixes are
 * alternatives (swarmkit ListSecrets). All labels must match.
 */
function dataMatches(object: { readonly ID: string; readonly Spec: DataSpec }, filters: Filters): boolean {
  const names = valuesOf(filters, "names")
  const prefixes = valuesOf(filters, "name")
  const ids = valuesOf(filters, "id")
  const hasFilters = names.length + prefixes.length + ids.length > 0
  const wanted =
    names.includes(object.Spec.Name) ||
    prefixes.some((prefix) => object.Spec.Name.startsWith(prefix)) ||
    ids.some((prefix) => object.ID.startsWith(prefix))
  return (!hasFilters || wanted) && hasLabels(object.Spec.Labels, valuesOf(filters, "label"))
}
