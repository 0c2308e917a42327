// Paths on the user's machine. Those in containers are always Unix paths: see container-path.ts.
import { cleanPath, isWindowsAbsolute } from "./go/path.ts"
import { type ClientPath, isWindows, resolve } from "./platform/path.ts"

/** Whether this is Windows, and the path begins with a drive or a share. */
export const isOnDrive = (path: ClientPath): boolean => isWindows && !path.startsWith("/") && isWindowsAbsolute(path)

/** A relative path is joined to the directory and cleaned. One that begins with a slash stays as written: it may be a node's. */
export function absolutePath(directory: ClientPath, path: ClientPath): ClientPath {
  if (path.startsWith("/")) return path
  if (isWindows && isOnDrive(directory)) return resolve(directory, path)
  const joined: string = cleanPath(path === "" ? String(directory) : `${directory}/${path}`)
  return joined
}

/** As archives, patterns and containers need it. Only on Windows is a backslash a separator. */
export const withSlashes = (path: ClientPath): string => (isWindows ? path.replaceAll("\\", "/") : path)

/** The variable that names the folder `~`. */
export const homeVariable: string = isWindows ? "USERPROFILE" : "HOME"
