import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, statSync } from "node:fs"
import module from "node:module"
import { dirname, isAbsolute, join } from "node:path"
import { drydockVersion } from "../core/version.ts"

const writableByOthers = 0o022
const openToOthers = 0o077
/** The sticky bit. In such a folder, as in /tmp, only an entry's owner can replace it. */
const sticky = 0o1000

/** Lets Node 22.8 and later keep the compiled code of the modules that are loaded from now on. Node itself ignores stale and damaged entries. */
export function useCodeCache(env: NodeJS.ProcessEnv): void {
  const enable: unknown = Reflect.get(module, "enableCompileCache")
  // Windows gets no cache, because it has no user IDs and modes with which to check the folder.
  const user = process.geteuid?.()
  if (typeof enable !== "function" || user === undefined) return
  if (env.NODE_DISABLE_COMPILE_CACHE || env.NODE_COMPILE_CACHE) return
  const folder = codeCacheFolder(env, user)
  if (folder !== undefined) enable(folder)
}

/**
 * Creates this release's folder, and deletes those of others. Undefined if that fails, or if anybody but the user and root could
 * put code there, as with `sudo -E`. Node's own default is below /tmp, where anybody could.
 */
export function codeCacheFolder({ XDG_CACHE_HOME, HOME }: NodeJS.ProcessEnv, user: number): string | undefined {
  const caches = XDG_CACHE_HOME || join(HOME ?? "", ".cache")
  // Create no cache under a missing home: a service account's, such as /nonexistent, must stay missing.
  if (!isAbsolute(caches) || !existsSync(dirname(caches))) return undefined
  try {
    const releases = safeFolder(join(caches, "drydock", "code"), user)
    if (!existsSync(join(releases, drydockVersion))) removeReleases(releases)
    const folder = safeFolder(join(releases, drydockVersion), user)
    // Node creates the entries with the umask, so only this folder keeps others away from them.
    return (statSync(folder).mode & openToOthers) === 0 ? folder : undefined
  } catch {
    return undefined
  }
}

/** Returns the path without links, after creating what is missing. Throws if another user could replace any part of it. */
function safeFolder(path: string, user: number): string {
  if (!existsSync(path)) {
    safeFolder(dirname(path), user)
    mkdirSync(path, { mode: 0o700 })
  }

  const real = realpathSync.native(path)
  for (let part = real; ; part = dirname(part)) {
    const { uid, mode } = statSync(part)
    const isShared = (mode & writableByOthers) !== 0 && (mode & sticky) === 0
    if (isShared || (uid !== user && uid !== 0)) throw new Error(`others can write to ${part}`)
    if (part === dirname(part)) return real
  }
}

function removeReleases(folder: string): void {
  for (const name of readdirSync(folder)) {
    if (/^\d+\.\d+\.\d+/.test(name)) rmSync(join(folder, name), { recursive: true, force: true })
  }
}
