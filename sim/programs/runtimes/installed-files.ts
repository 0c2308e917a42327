import { pathsTo } from "../../../core/files/entry.ts"
import type { FileSystem } from "../../docker/files/file-system.ts"

/** `mkdir -p` */
export function makeFolders(files: FileSystem, path: string): void {
  if (files.find(path) === undefined)
    for (const folder of pathsTo(path)) if (files.find(folder) === undefined) files.makeFolder(folder)
}

/** `install -D`: a new file in the place of a file or link, with the folders above it. */
export function installFile(files: FileSystem, path: string, data: string, mode = 0o644): void {
  makeFolders(files, path.slice(0, path.lastIndexOf("/")))
  if (files.find(path, false)) files.remove(path)
  files.write(path, data, { mode })
}
