// Paths on the user's machine. Those in containers are always Unix paths: see container-path.ts.
import { cleanPath, isWindowsAbsolute } from "./go/path.ts"
import { type ClientPath, isWindows, resolve } from "./platform/path.ts"

/** Whether this is Windows, and the path begins with a drive or a share. */
export const isOnDrive = (path: ClientPath): boolean => isWindows && !path.startsWith("/") && isWindowsAbsolute(path)

/**
 * Resolves a relative path against the directory, and cleans it. A path that begins with a slash stays as written,
 * because it may be on a node.
 */
export function absolutePath(directory: ClientPath, path: ClientPath): ClientPath {
  if (path.startsWith("/")) return path
  if (isWindows && isOnDrive(directory)) return resolve(directory, path)
  const joined: string = cleanPath(path === "" ? String(directory) : `${directory}/${path}`)
  return joined
}

/**
 * The path with forward slashes, as archives, patterns and containers need it. A backslash is a separator only on
 * Windows.
 */
export const withSlashes = (path: ClientPath): string => (isWindows ? path.replaceAll("\\", "/") : path)

/** The environment variable that names the user's home folder, `~`. */
export const homeVariable: string = isWindows ? "USERPROFILE" : "HOME"
