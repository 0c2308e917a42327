import { file } from "../files/entry.ts"
import { programHeader } from "../files/image-files.ts"
import type { Program } from "../kernel/process.ts"
import { accountsOf } from "./users.ts"

/** Programs that a package brings which has another name. */
const contents: Readonly<Record<string, string>> = {
  "iputils-ping": "ping",
  iputils: "ping",
  "redis-tools": "redis-cli",
  redis: "redis-cli",
  "postgresql-client": "psql pg_isready",
  "netcat-openbsd": "nc",
  procps: "ps free top uptime",
  dnsutils: "nslookup",
  "bind-tools": "nslookup",
}

/** The users of the servers that packages bring. */
const users: Readonly<Record<string, string>> = {
  apache2: "apache",
  haproxy: "haproxy",
  mariadb: "mysql",
  memcached: "memcached",
  mysql: "mysql",
  nginx: "nginx",
  postgresql: "postgres",
  redis: "redis",
}

/** `apk add` and `apt-get install`: every package is there, and brings a program of its name. */
export const installer: Program = function* (process, args) {
  const [command, ...names] = args.filter((arg) => !arg.startsWith("-"))
  if (command !== "add" && command !== "install") return 0
  for (const [at, name] of names.entries()) {
    yield* process.write(`(${at + 1}/${names.length}) Installing ${name}\n`)
    for (const program of (contents[name] ?? name.replace(/[=~].*$/, "")).split(" ")) {
      const path = `/usr/bin/${program}`
      if (/^[\w.+-]+$/.test(program) && process.files.find(path) === undefined)
        process.files.put(path, file(programHeader, { mode: 0o755 }))
    }
    const user = users[name.replace(/[^a-z].*$/, "")]
    if (user && !accountsOf(process.files).some((account) => account.name === user))
      process.files.write("/etc/passwd", `${user}:x:${100 + at}:${100 + at}::/var/lib/${user}:/sbin/nologin\n`, {
        append: true,
      })
  }
  return 0
}
