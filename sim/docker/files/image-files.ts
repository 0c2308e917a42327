import { type Entry, type Folder, file, folder, symlink } from "../../../core/files/entry.ts"
import { familiarName, repositoryOf } from "../../../core/image-name.ts"
import { FileTree } from "./file-tree.ts"
import { type Layer, layerBetween, merge } from "./layer.ts"

/** The content of every program's file. Its name determines which program runs. */
export const programHeader = "\x7fELF"

export const program = file(programHeader, { mode: 0o755 })

const busybox =
  "busybox [ addgroup adduser ash awk base64 basename cat chgrp chmod chown cmp cp cut date dd df diff dirname du echo env expr false find fold free getent grep egrep " +
  "fgrep groups gunzip gzip head hexdump hostname httpd id install ip kill killall less ln ls md5sum mkdir mktemp more mount mv nc nl nohup nproc nslookup od paste pgrep pidof ping " +
  "pkill printenv printf ps pwd readlink realpath rev rm rmdir sed seq setsid sh sha1sum sha256sum sha512sum sleep sort split stat strings stty su sync tac " +
  "tail tar tee test timeout top touch tr true truncate tty umount uname uniq unlink uptime wc wget which who whoami xargs yes zcat"
export const coreutils =
  "[ awk base64 basename bash cat chgrp chmod chown cmp cp cut date dd df diff dirname du echo env expr false find fold getent grep egrep fgrep " +
  "groupadd groups gunzip gzip head hostname id install ln ls md5sum mkdir mktemp more mount mv nl nohup nproc od paste printenv printf pwd readlink realpath rm rmdir sed seq setsid sh " +
  "sha1sum sha256sum sha512sum sleep sort split stat stty su sync tac tail tar tee test timeout touch tr true truncate tty umount uname uniq unlink useradd wc which " +
  "who whoami xargs yes zcat"

/** The names by which busybox can be called. */
export const applets: ReadonlyArray<string> = busybox.split(" ")

interface Distribution {
  readonly id: string
  readonly name: string
  readonly version: string
  readonly shell: string
  readonly programs: string
}

const distributions = {
  busybox: { id: "", name: "", version: "", shell: "/bin/sh", programs: busybox },
  alpine: { id: "alpine", name: "Alpine Linux", version: "3.22.2", shell: "/bin/sh", programs: `${busybox} apk` },
  debian: {
    id: "debian",
    name: "Debian GNU/Linux",
    version: "12",
    shell: "/bin/bash",
    programs: `${coreutils} apt-get`,
  },
  ubuntu: { id: "ubuntu", name: "Ubuntu", version: "24.04", shell: "/bin/bash", programs: `${coreutils} apt-get` },
  /** The distribution for an unknown image, which has everything that a script may look for. */
  unknown: {
    id: "debian",
    name: "Debian GNU/Linux",
    version: "12",
    shell: "/bin/bash",
    programs: `${busybox} ${coreutils} curl pg_isready`,
  },
} as const satisfies Readonly<Record<string, Distribution>>

const page = (title: string, text: string): Entry =>
  file(
    `<!DOCTYPE html>\n<html>\n<head><title>${title}</title></head>\n<body>\n<h1>${title}</h1>\n<p>${text}</p>\n</body>\n</html>\n`,
  )

/** What well-known images have in addition to their distribution's files: programs, and files by path. */
const additions: Readonly<
  Record<string, { readonly programs: string; readonly files?: Readonly<Record<string, Entry>> }>
> = {
  nginx: {
    programs: "nginx curl",
    files: {
      "/usr/share/nginx/html/index.html": page("Welcome to nginx!", "The web server is installed and works."),
      "/usr/share/nginx/html/50x.html": page("Error", "The page is not available."),
      "/etc/nginx/nginx.conf": file("events {}\nhttp {\n    include /etc/nginx/conf.d/*.conf;\n}\n"),
      "/etc/nginx/conf.d/default.conf": file(
        "server {\n    listen 80;\n    location / {\n        root /usr/share/nginx/html;\n        index index.html;\n    }\n}\n",
      ),
      "/var/log/nginx/access.log": symlink("/dev/stdout"),
      "/var/log/nginx/error.log": symlink("/dev/stderr"),
    },
  },
  httpd: {
    programs: "httpd htpasswd",
    files: { "/usr/local/apache2/htdocs/index.html": file("<html><body><h1>It works!</h1></body></html>\n") },
  },
  redis: { programs: "redis-server redis-cli gosu", files: { "/data": folder() } },
  postgres: {
    programs: "postgres psql pg_isready gosu",
    files: { "/docker-entrypoint-initdb.d": folder(), "/var/lib/postgresql/data": folder() },
  },
  mysql: { programs: "mysqld mysql mysqladmin gosu", files: { "/var/lib/mysql": folder() } },
  mariadb: { programs: "mariadbd mariadb mariadb-admin gosu", files: { "/var/lib/mysql": folder() } },
  mongo: { programs: "mongod mongosh gosu", files: { "/data/db": folder() } },
  node: { programs: "node npm npx yarn curl wget" },
  python: { programs: "python python3 pip pip3 curl wget" },
}

/** Whether an image is unknown, or one that applications are built on. It then has all that a script may look for. */
const isOpen = (repository: string): boolean =>
  /^(node|python)$/.test(repository) || additions[repository] === undefined

/** The files of an image that is known only by name, in two layers: its distribution's and its own. */
interface KnownFiles {
  readonly distribution: string
  readonly layers: ReadonlyArray<Layer>
  readonly files: Folder
}

const known = new Map<string, KnownFiles>()
const known_max = 200

/**
 * The layers of a registry's image. Stored engines, saved images and recordings have their digests, so nothing in this
 * file may change them: what containers find in an image is extended in images/table.ts.
 */
export function knownFiles(reference: string): KnownFiles {
  const name = familiarName(reference)
  const found = known.get(name)
  if (found) return found
  const made = makeFiles(name)
  if (known.size >= known_max) known.clear()
  known.set(name, made)
  return made
}

function makeFiles(reference: string): KnownFiles {
  const repository = repositoryOf(reference)
  if (repository === "hello-world") {
    const files = folder({}, new Map([["hello", program]]))
    return { distribution: "", layers: [layerBetween(folder(), files)], files }
  }
  const addition = additions[repository]
  const base = Object.entries(distributions).find(([id]) => id === repository)?.[1]
  const { alpine, debian, unknown } = distributions
  const distribution: Distribution = base ?? (isOpen(repository) ? unknown : /alpine/.test(reference) ? alpine : debian)
  const lowest = bases.get(distribution) ?? baseOf(distribution)
  bases.set(distribution, lowest)
  const tree = new FileTree(lowest.files)
  const put = putting(tree)
  for (const name of addition?.programs.split(" ") ?? []) put(`/usr/local/bin/${name}`, program)
  for (const [path, entry] of Object.entries(addition?.files ?? {})) put(path, entry)
  const files = tree.snapshot()
  const own = layerBetween(lowest.files, files)
  return { distribution: distribution.id || "busybox", layers: [lowest.layer, ...(own.size > 0 ? [own] : [])], files }
}

/** The files that all images of a distribution have in common. */
const bases = new Map<Distribution, ReturnType<typeof baseOf>>()

function baseOf(distribution: Distribution): { readonly files: Folder; readonly layer: Layer } {
  const tree = new FileTree(merge([skeleton(distribution)]))
  const put = putting(tree)
  for (const name of distribution.programs.split(" ")) put(`/bin/${name}`, program)
  const files = tree.snapshot()
  return { files, layer: layerBetween(folder(), files) }
}

const putting =
  (tree: FileTree) =>
  (path: string, entry: Entry): void => {
    tree.makeFolders(path)
    tree.set(path, entry)
  }

function skeleton({ id, name, version, shell }: Distribution): ReadonlyMap<string, Entry> {
  const folders =
    "bin dev etc home lib media mnt opt proc root run sbin srv sys tmp usr usr/bin usr/local usr/local/bin usr/sbin var var/lib var/log var/run"
  const users = [
    ["root", 0, "/root", shell],
    ["daemon", 1, "/usr/sbin", "/sbin/nologin"],
    ["www-data", 33, "/var/www", "/sbin/nologin"],
    ["nobody", 65534, "/nonexistent", "/sbin/nologin"],
  ] as const
  const modes = new Map([
    ["tmp", 0o1777],
    ["root", 0o700],
  ])
  const layer = new Map<string, Entry>()
  for (const path of folders.split(" ")) layer.set(`/${path}`, folder({ mode: modes.get(path) ?? 0o755 }))
  layer.set(
    "/etc/passwd",
    file(users.map(([user, uid, home, sh]) => `${user}:x:${uid}:${uid}:${user}:${home}:${sh}\n`).join("")),
  )
  layer.set("/etc/group", file(users.map(([user, uid]) => `${user}:x:${uid}:\n`).join("")))
  // These empty files are the mount points of those that an engine mounts in every container.
  for (const name of ["hostname", "hosts", "resolv.conf"]) layer.set(`/etc/${name}`, file(""))
  layer.set("/etc/shadow", file(users.map(([user]) => `${user}:*:19000:0:99999:7:::\n`).join(""), { mode: 0o640 }))
  if (id === "") return layer
  const release = `${name} ${version}`
  layer.set("/etc/os-release", file(`PRETTY_NAME="${release}"\nNAME="${name}"\nVERSION_ID="${version}"\nID=${id}\n`))
  layer.set("/etc/issue", file(`${release} \\n \\l\n`))
  if (id === "alpine") layer.set("/etc/alpine-release", file(`${version}\n`))
  else layer.set("/etc/debian_version", file(`${id === "debian" ? "12.11" : "trixie/sid"}\n`))
  return layer
}
