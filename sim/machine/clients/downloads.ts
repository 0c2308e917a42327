// Hosts outside the simulation answer with nothing, but for what later steps of many builds rely on.
import { gzipSync } from "../../../core/platform/zlib.ts"
import { file } from "../files/entry.ts"
import { programHeader } from "../files/image-files.ts"
import { pack } from "../files/tar.ts"
import type { Url } from "../protocols/url.ts"

const nodeSource = "echo deb nodesource > /etc/apt/sources.list.d/nodesource.list\n"

/** A tool's release, "dockerize-linux-amd64-v0.6.1.tar.gz" or "yq_linux_amd64", is a program of that name, simulated or saying that it is not. */
export function downloadOf({ host, path }: Url): string | undefined {
  if (/nodesource\.com$/.test(host)) return nodeSource
  const [, name] =
    /\/releases\/(?:.+\/)?download\/(?:.+\/)?([a-z]+(?:-(?!alpine|linux|v\d)[a-z]+)*)[-_]/.exec(path) ?? []
  if (host !== "github.com" || name === undefined || !/(linux|amd64|x86_64|arm64)[^/]*$/i.test(path)) return undefined
  if (/\.(tar\.gz|tgz)$/.test(path))
    return gzipSync(pack([[name, file(programHeader, { mode: 0o755 })]])).toString("latin1")
  return /\.[a-z]\w*$/.test(path) ? undefined : programHeader
}
