import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import { CliError } from "../../../client/errors.ts"
import { messageOf } from "../../../core/thrown.ts"
import { drydockVersion } from "../../../core/version.ts"
import type { Cli } from "../../cli.ts"

const root = fileURLToPath(new URL("../../../..", import.meta.url))
const releaseTool = join(root, "tools/release/main.mjs")

/** The Debian package at `path`, or else one that is built from this clone. */
export function readPackage(cli: Cli, path: string, architecture: string): Buffer {
  const file = path ? resolve(cli.cwd, path) : buildPackage(cli, architecture)
  try {
    const content = readFileSync(file)
    if (content.toString("latin1", 0, 21) === "!<arch>\ndebian-binary") return content
  } catch (error) {
    throw new CliError(`cannot read the package: ${messageOf(error)}`)
  }
  throw new CliError(`${path} is not a Debian package`)
}

/**
 * Builds the package. It includes the running Node, so it fits only hosts like this one. It is kept until the source
 * changes.
 */
function buildPackage(cli: Cli, architecture: string): string {
  const name = `drydock_${drydockVersion}_${architecture}.deb`
  const advice = `download ${name} from the release, and name it with --package`
  if (!existsSync(releaseTool)) throw new CliError(advice)
  if (process.platform !== "linux" || process.arch.replace("x64", "amd64") !== architecture)
    throw new CliError(`only Linux on ${architecture} can build the package: ${advice}`)

  const folder = join(root, "node_modules/.cache/drydock-deb")
  const [file, stamp] = [join(folder, name), join(folder, "source")]
  const source = sourceHash()
  if (existsSync(file) && existsSync(stamp) && readFileSync(stamp, "utf8") === source) return file

  cli.out(`Building ${name} from this clone\n`)
  rmSync(stamp, { force: true })
  const env = { ...process.env, DRYDOCK_PREPARE: "yes" }
  const build = spawnSync(process.execPath, [releaseTool, "--fast", "--out", folder, "deb"], { env, encoding: "utf8" })
  if (build.status !== 0) throw new CliError(`${build.stderr}cannot build the package: ${advice}`)
  writeFileSync(stamp, source)
  return file
}

function sourceHash(): string {
  const hash = createHash("sha256").update(process.version)
  for (const command of ["rev-parse", "diff"])
    hash.update(spawnSync("git", [command, "HEAD"], { cwd: root, maxBuffer: 2 ** 28 }).stdout ?? "")
  return hash.digest("hex")
}
