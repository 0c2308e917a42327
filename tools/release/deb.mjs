// The Debian package: the archive's bin/ and lib/ in /usr/lib/drydock, and the rest where Debian looks for it.
import { lstatSync, readdirSync, readFileSync, renameSync } from "node:fs"
import { join } from "node:path"
import { copy, link, normalise, run, write } from "./files.mjs"

export function makeDeb(release) {
  const root = join(release.work, "deb")
  layOut(release.tree, root)
  const files = readdirSync(root, { recursive: true })
    .filter((path) => lstatSync(join(root, path)).isFile())
    .sort()
  const architecture = release.architecture.debian
  const control = {
    Package: "drydock",
    // Debian sorts 1.0.0~rc.1 before 1.0.0.
    Version: release.version.replace("-", "~"),
    Architecture: architecture,
    Maintainer: process.env.DEBEMAIL ?? "The Drydock project <drydock@example.invalid>",
    "Installed-Size": files.reduce((sum, path) => sum + Math.ceil(lstatSync(join(root, path)).size / 1_024), 0),
    Depends: `libc6 (>= ${glibcFor(root, files)}), libstdc++6, libgcc-s1, iproute2, nftables, rsync`,
    Recommends: "conntrack",
    // A rehearsal needs no engine.
    Suggests: "docker.io | docker-ce, git",
    Section: "admin",
    Priority: "optional",
    Description: release.description.replace(": a", "\n A").concat("."),
  }
  write(
    join(root, "DEBIAN/control"),
    Object.entries(control)
      .map(([name, value]) => `${name}: ${value}\n`)
      .join(""),
  )
  write(join(root, "DEBIAN/md5sums"), run("md5sum", files, { cwd: root }))
  for (const name of ["conffiles", "preinst", "postinst", "prerm", "postrm"])
    copy(`packaging/debian/${name}`, join(root, "DEBIAN", name))
  normalise(root, release)
  const file = join(release.out, `drydock_${release.version}_${architecture}.deb`)
  run("dpkg-deb", ["--root-owner-group", ...(release.fast ? ["-Zzstd", "-z1"] : ["-Zxz"]), "--build", root, file])
}

function layOut(tree, root) {
  const home = join(root, "usr/lib/drydock")
  copy(tree, home)
  renameSync(join(home, "share"), join(root, "usr/share"))
  renameSync(join(home, "lib/systemd"), join(root, "usr/lib/systemd"))
  run("gzip", ["--best", "--no-name", join(root, "usr/share/man/man1/drydock.1")])
  const licences = ["LICENSE", "lib/drydock/dist/LICENSES.txt", "lib/node.LICENSE"]
  write(
    join(root, "usr/share/doc/drydock/copyright"),
    licences.map((path) => readFileSync(join(home, path))).join("\n"),
  )
  write(join(root, "usr/share/doc/drydock/changelog.gz"), run("gzip", ["-9nc", "CHANGELOG.md"], { encoding: "buffer" }))
  copy("packaging/debian/default", join(root, "etc/default/drydock"))
  copy("packaging/debian/needrestart.conf", join(root, "etc/needrestart/conf.d/drydock.conf"))
  link("../lib/drydock/bin/drydock", join(root, "usr/bin/drydock"))
  for (const name of ["drydock", "rehearse"]) {
    link("../../../bin/drydock", join(root, `usr/libexec/docker/cli-plugins/docker-${name}`))
  }
}

/** The newest version of glibc that a symbol of Node or SQLite asks for. */
function glibcFor(root, files) {
  const binaries = files.filter((path) => /[/.]node$/.test(path))
  const versions = run("readelf", ["--version-info", ...binaries], { cwd: root }).matchAll(/Name: GLIBC_2\.(\d+)/g)
  return `2.${Math.max(...[...versions].map(([, minor]) => Number(minor)))}`
}
