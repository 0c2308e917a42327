// Paths in containers. They follow Unix's rules on any client.
import { type ContainerPath, cleanPath } from "./go/path.ts"

/** Resolves `path` to an absolute, clean path in a container. A relative one begins at `folder`. */
export const containerPath = (folder: ContainerPath, path: ContainerPath = ""): ContainerPath =>
  cleanPath(path.startsWith("/") ? path : `/${folder}/${path}`)

/** The path relative to the folder, or undefined if it is not within that folder. */
export function belowInContainer(folder: ContainerPath, path: ContainerPath): string | undefined {
  const prefix = containerPath(folder).replace(/\/?$/, "/")
  const whole = containerPath(path)
  return `${whole}/`.startsWith(prefix) ? whole.slice(prefix.length) : undefined
}
