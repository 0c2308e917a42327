import { execFileSync } from "node:child_process"
import { chmodSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

/** Makes the release that all tests install, unless DRYDOCK_RELEASE names a folder with one. The image's test adds the image. */
export default function makeRelease(): (() => void) | undefined {
  if (process.env.DRYDOCK_RELEASE) return undefined
  const folder = mkdtempSync(join(tmpdir(), "drydock-release-"))
  chmodSync(folder, 0o755)
  const args = ["--fast", "--out", folder, "package", "page", "archive", "deb"]
  execFileSync("npm", ["run", "release", "--", ...args], { env: { ...process.env, DRYDOCK_PREPARE: "yes" } })
  process.env.DRYDOCK_RELEASE = folder
  return () => rmSync(folder, { recursive: true })
}
