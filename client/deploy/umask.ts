// Git stores no permissions: a clone has those of its user's umask. A stack keeps one umask, so that clones agree.
import { readdirSync, readFileSync, statSync } from "node:fs"
import { basename, join } from "node:path"
import type { Labels } from "../../core/model/common.ts"
import { umaskLabel } from "../../core/model/labels/own-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"

const usual = 0o022

export interface Umasks {
  readonly checkout: number
  /**
   * The stack's umask, which its first deploy sets. This checkout's umask replaces it if that lets more users read, or
   * if the stack's lets everybody write.
   */
  readonly stack: number
}

export function umasksOf(directory: string, deployed: ReadonlyArray<ServiceSpec>): Umasks {
  const checkout = checkoutUmask(directory)
  const recorded = deployed.map(({ Labels }) => Labels?.[umaskLabel] ?? "").filter((text) => /^[0-7]{3}$/.test(text))
  if (recorded.length === 0) return { checkout, stack: checkout }

  const earlier = Math.min(...recorded.map((text) => Number.parseInt(text, 8)))
  const hidesMore = (earlier & ~checkout & 0o044) !== 0
  const letsAllWrite = (earlier & 0o002) === 0
  return { checkout, stack: hidesMore || letsAllWrite ? checkout : earlier }
}

export const umaskLabels = ({ stack }: Umasks): Labels => ({ [umaskLabel]: stack.toString(8).padStart(3, "0") })

/**
 * Infers a checkout's umask from the modes of its compose files. A user may have made those private, so the mode of
 * .git also counts for the read permissions.
 */
function checkoutUmask(directory: string): number {
  const modeOf = (name: string): number => statSync(join(directory, name), { throwIfNoEntry: false })?.mode ?? 0
  const names = modeOf(".") ? readdirSync(directory).filter((name) => /\.ya?ml$/.test(name)) : []
  if (names.length === 0 || process.platform === "win32") return usual

  const readers = [...names, ".git"].reduce((bits, name) => bits | modeOf(name), 0) & 0o044
  const writers = names.reduce((bits, name) => bits & modeOf(name), 0o022)
  return ~(readers | (readers >> 2) | writers) & 0o077
}

/** The mode that a file or folder would have in a clone with the stack's umask. A mode that somebody has set stays. */
export function convertedMode({ checkout, stack }: Umasks, path: string, mode: number): number {
  const full = mode & 0o100 ? 0o777 : 0o666
  if (checkout === stack || mode !== (full & ~checkout) || process.platform === "win32") return mode
  const converted = full & ~stack
  return converted & ~mode & 0o044 && looksSecret(path) ? mode : converted
}

const secretName =
  /(^|[._-])(key|keyfile|secrets?|token|password|passwd|credentials|pgpass|netrc|env|p12|pfx)$|^id_|^\.env\.|^acme\.json$/i
const key_bytes_max = 65_536

/**
 * Whether a file looks like a secret. Under a strict umask every file is private, so its mode does not show which ones
 * are meant to be.
 */
function looksSecret(path: string): boolean {
  const stats = statSync(path)
  if (!stats.isFile()) return false
  return (
    secretName.test(basename(path)) ||
    (stats.size < key_bytes_max && /^-----BEGIN .*PRIVATE KEY/m.test(readFileSync(path, "latin1")))
  )
}
