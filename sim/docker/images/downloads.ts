// Downloads from hosts outside the simulation. They are empty, except for what later steps of many builds rely on.

import { file } from "../../../core/files/entry.ts"
import { gunzipSync, gzipSync } from "../../../core/platform/zlib.ts"
import { pack } from "../../../core/tar/tar.ts"
import { programHeader } from "../files/image-files.ts"
import type { Url } from "../http/url.ts"

/** The first line of the file that `ADD` makes of a URL. */
export const downloadNote = "# Downloads are not simulated."

const nodeSource = "echo deb nodesource > /etc/apt/sources.list.d/nodesource.list\n"

/**
 * The content of a download, if it has any. A tool's release, such as "dockerize-linux-amd64-v0.6.1.tar.gz" or
 * "yq_linux_amd64", gives a program of that name, which is simulated or reports that it is not.
 */
export function downloadOf({ host, path }: Url): string | undefined {
  if (/nodesource\.com$/.test(host)) return nodeSource
  const [, name] =
    /\/releases\/(?:.+\/)?download\/(?:.+\/)?([a-z]+(?:-(?!alpine|linux|v\d)[a-z]+)*)[-_]/.exec(path) ?? []
  if (host !== "github.com" || name === undefined || !/(linux|amd64|x86_64|arm64)[^/]*$/i.test(path)) return undefined
  if (/\.(tar\.gz|tgz)$/.test(path))
    return gzipSync(pack([[name, file(programHeader, { mode: 0o755 })]])).toString("latin1")
  return /\.[a-z]\w*$/.test(path) ? undefined : programHeader
}

const standIn_bytes_max = 16_384

/** Whether a file may stand for one from the internet: it has one of our notes or programs, perhaps packed. */
export function isStandInDownload(data: string): boolean {
  if (data.length > standIn_bytes_max) return false
  if (!data.startsWith("\x1f\x8b")) return data.includes(downloadNote) || data.includes(programHeader)
  try {
    return isStandInDownload(
      gunzipSync(Buffer.from(data, "latin1"), { maxOutputLength: standIn_bytes_max }).toString("latin1"),
    )
  } catch {
    return false
  }
}
