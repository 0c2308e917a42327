// The archive for hosts: the package with a Node, laid out as a prefix such as /usr/local.
import { existsSync, readdirSync, realpathSync, rmSync } from "node:fs"
import { basename, join } from "node:path"
import { runOn } from "./architecture.mjs"
import { copy, ReleaseError, run, tarball, write } from "./files.mjs"

/** What every system with glibc has. */
const systemLibrary = /^(libc|libm|libdl|librt|libpthread|libgcc_s|libstdc\+\+)\.so/

const completionFiles = {
  bash: "share/bash-completion/completions/drydock",
  zsh: "share/zsh/vendor-completions/_drydock",
  fish: "share/fish/vendor_completions.d/drydock.fish",
}

export const makeArchive = (release) =>
  tarball(release.tree, join(release.out, `${basename(release.tree)}.tar.gz`), release)

/** Makes the folder that archive, deb and image consist of. */
export async function hostTree(release) {
  const tree = join(release.work, `drydock-${release.version}-linux-${release.architecture.node}`)
  addNode(release, tree)
  copy(release.package, join(tree, "lib/drydock"))
  removeForeignSqlite(tree, release.architecture)
  checkSqlite(tree, release.architecture)
  copy("packaging/drydock.sh", join(tree, "bin/drydock"))
  copy("packaging/drydock.service", join(tree, "lib/systemd/system/drydock.service"))
  copy("packaging/docker.service.d", join(tree, "lib/systemd/system/docker.service.d"))
  copy("docs", join(tree, "share/doc/drydock"))
  copy("LICENSE", join(tree, "LICENSE"))
  for (const [shell, path] of Object.entries(completionFiles)) {
    write(join(tree, path), run(process.execPath, [join(tree, "lib/drydock/dist/cli/main.js"), "completion", shell]))
  }
  // It reads dist/, which may not exist until the package is built.
  const { manualPage } = await import("./manual-page.mjs")
  write(join(tree, "share/man/man1/drydock.1"), await manualPage(release))
  return tree
}

function addNode({ node, architecture }, tree) {
  const remedy = "name one of Node's own builds for Linux with --node"
  const needed = [...run("readelf", ["--dynamic", node]).matchAll(/\(NEEDED\).*\[(lib\S+)\]/g)].map(([, name]) => name)
  const foreign = needed.filter((name) => !systemLibrary.test(name))
  if (foreign.length > 0) throw new ReleaseError(`${node} needs ${foreign.join(", ")}, which hosts may lack: ${remedy}`)
  const file = realpathSync(node)
  const licence = ["LICENSE", "share/doc/nodejs/LICENSE"].map((path) => join(file, "../..", path)).find(existsSync)
  if (licence === undefined) throw new ReleaseError(`${node} has no LICENSE beside its folder: ${remedy}`)
  copy(file, join(tree, "lib/node"))
  copy(licence, join(tree, "lib/node.LICENSE"))
  // Each release takes the newest Node, so the commit does not say which it has.
  write(join(tree, "lib/node.VERSION"), runOn(architecture, file, ["--version"]))
}

/** The package carries SQLite for the processor that it was built on. */
function removeForeignSqlite(tree, architecture) {
  const folder = join(tree, "lib/drydock/dist/raft/storage/sqlite/prebuilt")
  for (const name of existsSync(folder) ? readdirSync(folder) : []) {
    if (!name.startsWith(`linux-${architecture.node}-`)) rmSync(join(folder, name), { recursive: true })
  }
}

function checkSqlite(tree, architecture) {
  const script = `
    const { SqliteLogStorage } = await import("./drydock/dist/library/sqlite.js")
    new SqliteLogStorage(process.argv[1]).close()`
  runOn(architecture, "./node", ["--input-type=module", "--eval", script, `${tree}.db`], { cwd: join(tree, "lib") })
}
