import { coreutils } from "../../docker/files/image-files.ts"
import type { Process } from "../../docker/kernel/process.ts"

/** Programs, their options beside --version, and what they say; `{NAME:x}` is the image's variable, or x without it. */
const rows: ReadonlyArray<readonly [names: string, options: string, text: string]> = [
  ["curl", "-V", "curl 8.14.1 (x86_64-pc-linux-gnu) libcurl/8.14.1"],
  ["bash", "", "GNU bash, version 5.2.15(1)-release (x86_64-pc-linux-gnu)"],
  ["git", "version", "git version 2.39.5"],
  ["gcc g++ cc", "", "% (GCC) 12.2.0"],
  ["make", "-v", "GNU Make 4.3"],
  ["jq", "", "jq-1.6"],
  ["vim", "", "VIM - Vi IMproved 9.0"],
  ["openssl", "version", "OpenSSL 3.0.17"],
  ["apt apt-get", "-v", "apt 2.6.1 (amd64)"],
  ["apk", "-V", "apk-tools 2.14.9, compiled for x86_64."],
  ["envsubst", "-V", "envsubst (GNU gettext-runtime) 0.21"],
  ["tini", "", "tini version 0.19.0"],
  ["gosu", "-v", "1.17"],
  ["stress", "", "stress 1.0.7"],
  ["redis-server", "-v", "Redis server v={REDIS_VERSION:7.0.15} bits=64"],
  ["redis-cli", "-v", "redis-cli {REDIS_VERSION:7.0.15}"],
  ["postgres psql pg_isready pg_dump", "-V", "% (PostgreSQL) {PG_VERSION:15.14}"],
  ["mysql mysqld mysqladmin mysqldump", "-V", "%  Ver {MYSQL_VERSION:8.0.44} for Linux on x86_64"],
  ["mariadb mariadbd mariadb-admin", "-V", "% from {MARIADB_VERSION:10.11.14}-MariaDB"],
  ["mongod", "", "db version v{MONGO_VERSION:8.2.2}"],
  ["mongosh", "", "2.5.9"],
  ["go", "version", "go version go{GOLANG_VERSION:1.19.8} linux/amd64"],
  ["ruby", "-v", "ruby {RUBY_VERSION:3.1.2} [x86_64-linux]"],
  ["php", "-v", "PHP {PHP_VERSION:8.2.29} (cli)"],
  ["java", "-version", "openjdk {JAVA_VERSION:17.0.17}"],
  ["rustc cargo", "-V", "% {RUST_VERSION:1.63.0}"],
  ["dpkg", "", "Debian 'dpkg' package management program version 1.21.22 (amd64)."],
]

/** Of the tools that busybox has too, which know no such option there. */
const gnu: ReadonlyMap<string, string> = new Map([
  ...coreutils
    .split(" ")
    .flatMap((name) => (/^(sh|echo|test|\[)$/.test(name) ? [] : [[name, "% (GNU coreutils) 9.1"] as const])),
  ["tar", "tar (GNU tar) 1.34"],
  ["grep", "grep (GNU grep) 3.8"],
  ["sed", "sed (GNU sed) 4.9"],
  ["awk", "mawk 1.3.4"],
  ["gzip", "gzip 1.12"],
  ...["find", "xargs"].map((name) => [name, "% (GNU findutils) 4.9.0"] as const),
  ...["diff", "cmp"].map((name) => [name, "% (GNU diffutils) 3.8"] as const),
  ["wget", "GNU Wget 1.21.3 built on linux-gnu."],
])

/** What scripts ask about the kind of machine. */
const facts: ReadonlyMap<string, string> = new Map([
  ["dpkg --print-architecture", "amd64"],
  ["apk --print-arch", "x86_64"],
  ["getconf LONG_BIT", "64"],
  ["getconf PAGESIZE", "4096"],
])

/** What a program says if these arguments ask for its version, or for the kind of machine. */
export function versionText({ name, env, files, kernel }: Process, args: ReadonlyArray<string>): string | undefined {
  const [word = ""] = args
  const question = [name, ...args.slice(0, 2)].join(" ")
  if (question === "getconf _NPROCESSORS_ONLN") return `${Math.ceil(kernel.cpus)}`
  if (facts.has(question)) return facts.get(question)
  if (args.length !== 1 || !/^(-[vV]|-{0,2}version)$/.test(word)) return undefined
  const [, option, own] = rows.find(([names]) => names.split(" ").includes(name)) ?? []
  if (word !== "--version" && word !== option) return undefined
  const text = own ?? (files.find("/bin/dash") ? gnu.get(name) : name === "tar" ? "tar (busybox) 1.37.0" : undefined)
  return text?.replace("%", name).replace(/\{(\w+):(.*?)\}/, (_, variable, usual) => env.get(variable) ?? usual)
}
