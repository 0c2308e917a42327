// Makes a release: `npm run release -- --help`.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import { parseArgs } from "node:util"
import { unixLauncher, windowsLauncher } from "../package/launcher.mjs"
import { readArchitecture } from "./architecture.mjs"
import { hostTree, makeArchive } from "./archive.mjs"
import { makeDeb } from "./deb.mjs"
import { copy, ReleaseError, run, tarball, write } from "./files.mjs"
import { makeImage } from "./image.mjs"
import { packCheckout } from "./pack.mjs"

const usage = `Usage: npm run release -- [OPTIONS] [package] [windows] [page] [archive] [deb] [image]

Makes the parts that are named, or all, and SHA256SUMS. The image needs a Docker engine.

  --out FOLDER     where they go, in the place of an earlier release (default: release)
  --node FILE      the Node for archive, deb and image, x64 or arm64 (default: this one)
  --base IMAGE     the image's base (default: the Dockerfile's)
  --package FILE   start from this package instead of building one
  --fast           compress quickly`

const parts = {
  package: (release) => tarball(release.package, `${release.prefix}.tgz`, release),
  windows: makeWindowsPackage,
  page: makePage,
  archive: makeArchive,
  deb: makeDeb,
  image: makeImage,
}

/** The npm package, with a command that starts without sh. */
function makeWindowsPackage(release) {
  const folder = join(release.work, "windows/package")
  copy(release.package, folder)
  const command = join(folder, "dist/cli/main.js")
  write(command, readFileSync(command, "utf8").replace(unixLauncher, windowsLauncher))
  tarball(folder, join(release.out, `drydock_${release.version}_windows.tgz`), release)
}

function makePage(release) {
  const folder = join(release.work, `drydock-${release.version}-page`)
  copy(join(release.package, "dist/web"), folder)
  copy("LICENSE", join(folder, "LICENSE"))
  tarball(folder, `${release.prefix}-page.tar.gz`, release)
}

/** The folder with the package's files, from which all parts are made. */
function unpackedPackage(work, given) {
  run("tar", ["-xzf", given ?? packCheckout(work), "-C", work])
  return join(work, "package")
}

async function makeRelease(names, options, work) {
  const [out, node, given] = [options.out, options.node, options.package].map((path) => path && resolve(path))
  process.chdir(fileURLToPath(new URL("../..", import.meta.url)))
  const epoch = Number(process.env.SOURCE_DATE_EPOCH ?? run("git", ["log", "-1", "--format=%ct"]))
  process.env.SOURCE_DATE_EPOCH = String(epoch)
  if (given === undefined) console.log("building ...")
  const folder = unpackedPackage(work, given)
  const { version, description } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"))
  const prefix = join(out, `drydock-${version}`)
  const release = { ...options, out, node, work, epoch, version, description, prefix, package: folder }
  if (names.some((name) => !["package", "windows", "page"].includes(name))) {
    release.architecture = readArchitecture(node)
    release.tree = await hostTree(release)
  }

  const made = () =>
    readdirSync(out)
      .filter((name) => /^drydock[-_]\d.*\.(tgz|tar\.gz|deb)$/.test(name))
      .sort()
  mkdirSync(out, { recursive: true })
  for (const name of made()) rmSync(join(out, name))
  for (const name of names) {
    console.log(`${name} ...`)
    parts[name](release)
    // After each part: where there is no engine for the last, the others are complete.
    write(join(out, "SHA256SUMS"), run("sha256sum", made(), { cwd: out }))
  }
  for (const name of [...made(), "SHA256SUMS"]) console.log(join(options.out, name))
}

const work = mkdtempSync(join(tmpdir(), "drydock-release-"))
try {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      out: { type: "string", default: "release" },
      node: { type: "string", default: process.execPath },
      base: { type: "string" },
      package: { type: "string" },
      fast: { type: "boolean" },
      help: { type: "boolean" },
    },
  })
  const unknown = positionals.find((name) => !Object.hasOwn(parts, name))
  if (unknown !== undefined) throw new ReleaseError(`a release has no part '${unknown}'\n\n${usage}`)
  const names = Object.keys(parts).filter((name) => positionals.length === 0 || positionals.includes(name))
  if (values.help) console.log(usage)
  else await makeRelease(names, values, work)
} catch (error) {
  if (!(error instanceof ReleaseError || error.code?.startsWith("ERR_PARSE_ARGS"))) throw error
  console.error(error.message)
  process.exitCode = 1
} finally {
  rmSync(work, { recursive: true })
}
