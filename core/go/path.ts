/** A Unix path in a container or on a node. A plain string converts to it, and a `ClientPath` does not. */
export type ContainerPath = string & { readonly pathOf?: "container" }

/** Go's path.Clean for Unix paths: no `.`, no inner `..`, no doubled or trailing slash. */
export const cleanPath = (path: ContainerPath): ContainerPath => {
  const rooted = path.startsWith("/")
  const kept: Array<string> = []
  for (const segment of path.split("/")) {
    if (segment === "" || segment === ".") continue
    if (segment !== "..") kept.push(segment)
    else if (kept.length > 0 && kept.at(-1) !== "..") kept.pop()
    else if (!rooted) kept.push("..")
  }
  const joined = kept.join("/")
  if (rooted) return `/${joined}`
  return joined === "" ? "." : joined
}

/** Whether this is an absolute Windows path: `C:\x`, `C:/x`, `\\host\share\x` or `\\.\pipe\x`. */
export const isWindowsAbsolute = (path: string): boolean =>
  /^[a-zA-Z]:[\\/]/.test(path) ||
  /^[\\/]{2}[.?]([\\/]|$)/.test(path) ||
  /^[\\/]{2}[^\\/.][^\\/]*[\\/][^\\/.][^\\/]*/.test(path)
