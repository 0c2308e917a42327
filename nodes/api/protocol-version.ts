import * as Context from "effect/Context"
import { compareVersions } from "../../core/api-version.ts"
import { type ApiError, apiError } from "../../core/errors.ts"

/** The highest API level that is known here: that of Docker 29.7. */
export const highestApiVersion = "1.55"

/** What is served where the engine says nothing else: the range of Docker 28.5. Clients negotiate in between. */
export const apiVersion = "1.51"
export const minApiVersion = "1.24"

/** The API level of the request that is being answered: answers had other members in other levels. */
export const ApiLevel = Context.Reference<string>("drydock/nodes/api/ApiLevel", { defaultValue: () => apiVersion })

/** A request's path apart from the API version that it may begin with, `/v1.41`. */
export interface Versioned {
  readonly version: string | undefined
  /** Path and query. */
  readonly url: string
}

export function splitVersion(url: string): Versioned {
  const match = /^\/v([0-9.]+)(\/.*)$/.exec(url)
  if (!match) return { version: undefined, url }
  return { version: match[1], url: match[2] ?? "/" }
}

/** Why a client of this version cannot be served. The one for old clients is sent as plain text, which is what they read. */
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

/** The lower of two API levels: what two sides can both speak. */
export const lowerVersion = (a: string, b: string): string => (compareVersions(a, b) < 0 ? a : b)
