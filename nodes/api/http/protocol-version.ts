import * as Context from "effect/Context"
import { compareVersions } from "../../../core/api-version.ts"
import { type ApiError, apiError } from "../../../core/errors.ts"

/** The highest supported API version, that of Docker 29.10. What 1.56 and 1.57 add is the engine's to answer. */
export const highestApiVersion = "1.57"

/** The default range of API versions, that of Docker 28.5. An engine may report another. */
export const apiVersion = "1.51"
export const minApiVersion = "1.24"

/** The API version of the current request. The fields of responses depend on it. */
export const ApiLevel = Context.Reference<string>("drydock/nodes/api/ApiLevel", { defaultValue: () => apiVersion })

/** A request's path, split from its optional version prefix such as `/v1.41`. */
export interface Versioned {
  readonly version: string | undefined
  /** The path without the version prefix, and the query. */
  readonly url: string
}

export function splitVersion(url: string): Versioned {
  const match = /^\/v([0-9.]+)(\/.*)$/.exec(url)
  if (!match) return { version: undefined, url }
  return { version: match[1], url: match[2] ?? "/" }
}

/**
 * The error for an unsupported client version. Very old clients get it as plain text, because they cannot read JSON
 * errors.
 */
export function versionError(version: string, highest: string, lowest = minApiVersion): ApiError | undefined {
  if (compareVersions(version, highest) > 0) {
    return apiError(400, `client version ${version} is too new. Maximum supported API version is ${highest}`)
  }
  return compareVersions(version, lowest) < 0
    ? apiError(
        400,
        `client version ${version} is too old. Minimum supported API version is ${lowest}, please upgrade your client to a newer version`,
      )
    : undefined
}

export const isTooOld = (version: string): boolean => compareVersions(version, minApiVersion) < 0

/** The lower of two API versions, which both sides support. */
export const lowerVersion = (a: string, b: string): string => (compareVersions(a, b) < 0 ? a : b)
