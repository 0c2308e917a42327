import { chosenPort } from "../../docker/engine/containers/server-settings.ts"
import { server } from "../../docker/engine/containers/stand-in.ts"
import { isQuestion } from "../../docker/engine/options.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { hasStore, writeStore } from "../applications/mongo/store.ts"
import type { Dialect } from "../applications/sql/catalog.ts"
import { createCatalog, InitScripts, scripts, shutDown } from "../applications/sql/database.ts"
import { initialising } from "../applications/sql/server.ts"
import { tool } from "../tools/tool.ts"
import { httpd } from "./httpd.ts"
import { runInitScript } from "./init-script.ts"
import { nginx } from "./nginx/master.ts"
import { ryuk } from "./ryuk.ts"

/** What an image's entrypoint does at the first start: its exit code. Undefined: the data folder was filled before. `begin` says that it works. */
type FirstStart = (process: Process, begin: () => Run<void>) => Run<number | undefined>

/** The server answers scripts while they run. */
function* announceScript(process: Process, path: string): Run<void> {
  process.kernel.listen(true)
  yield* process.write(`/usr/local/bin/docker-entrypoint.sh: running ${path}\n`)
}

/** What the entrypoint gives its scripts. It has replaced each `*_FILE` with that file's content. */
function scriptEnv({ env: given, kernel }: Process, dialect: Dialect): ReadonlyMap<string, string> {
  const env = new Map(given)
  for (const [name, path] of given) {
    const isRead = /^(POSTGRES|MYSQL|MARIADB)_(USER|DB|DATABASE|(ROOT_)?PASSWORD)_FILE$/.test(name)
    if (!isRead || kernel.files.find(path)?.type !== "file") continue
    env.set(name.replace(/_FILE$/, ""), kernel.files.read(path).replace(/\n+$/, ""))
    env.delete(name)
  }
  if (dialect === "mysql") return env

  // Real scripts run as the user postgres, whose name is the default role of the clients.
  const user = env.get("POSTGRES_USER") || "postgres"
  const defaults = { PGUSER: "postgres", POSTGRES_USER: user, POSTGRES_DB: user, POSTGRES_PASSWORD: "" }
  for (const [name, value] of Object.entries(defaults)) if (!env.get(name)) env.set(name, value)
  return env
}

const sqlFirstStart = (dialect: Dialect): FirstStart =>
  function* (process, begin) {
    const { files, wallClock: now } = process.kernel
    const host = { files, now, env: process.env }
    const [, missing] =
      [...process.env].find(
        ([name, path]) =>
          /^(POSTGRES|MYSQL|MARIADB)_(ROOT_)?PASSWORD_FILE$/.test(name) &&
          path.startsWith("/run/secrets/") &&
          !files.find(path),
      ) ?? []
    if (missing !== undefined) {
      yield* process.write(`/usr/local/bin/docker-entrypoint.sh: ${missing}: No such file or directory\n`, 2)
      return 1
    }

    if (!createCatalog(host, dialect)) return undefined
    yield* begin()
    const all = new InitScripts(host, dialect)
    for (const name of all.names) {
      if (name.endsWith(".sh")) {
        const path = `${scripts}/${name}`
        yield* announceScript(process, path)
        const env = scriptEnv(process, dialect)
        initialising.add(process.kernel)
        const exitCode = yield* runInitScript(process, path, env, all.isIncomplete, () => all.skip(name))
        initialising.delete(process.kernel)
        if (exitCode) return exitCode
        all.isIncomplete = true
        continue
      }
      const isRight = all.run(name)
      yield* process.write(`${all.log.splice(0).join("\n")}\n`)
      if (!isRight) return dialect === "postgres" ? 3 : 1
    }
    shutDown(host, dialect)
    return 0
  }

/** What the real mongosh has, and the stand-in stumbles over as if it were a mistake. */
const beyondMongosh =
  /\b(UUID|Timestamp|BinData|HexData|DBRef|Long|Int32|Decimal128|M(in|ax)Key|sleep|cat|_getEnv|tojson|\w+Telemetry|version|passwordPrompt)\(|\b(rs|sh|EJSON|Long|Decimal128|ObjectId)\.\w|\.(hasNext|next|toHexString|getTimestamp|equals|size|itcount|batchSize|hint|collation|explain)\(/

const mongoFirstStart: FirstStart = function* (process, begin) {
  const { files } = process.kernel
  const names =
    files.find(scripts)?.type === "folder" && !hasStore(files) ? files.list(scripts).map(([name]) => name) : []
  if (names.length === 0) return undefined
  writeStore(files, [])
  yield* begin()
  let isIncomplete = false
  for (const name of names) {
    const path = `${scripts}/${name}`
    if (!/\.(sh|js)$/.test(name)) continue
    yield* announceScript(process, path)
    if (name.endsWith(".sh")) {
      const exitCode = yield* runInitScript(process, path, process.env, isIncomplete)
      if (exitCode) return exitCode
      isIncomplete = true
      continue
    }

    const database = process.env.get("MONGO_INITDB_DATABASE") || "test"
    const exitCode = yield* process.wait(process.spawn(["mongosh", "--quiet", database, path]))
    // Any exit code but 1 says that something is not simulated.
    const isBeyond =
      exitCode && (exitCode !== 1 || files.find(path)?.type !== "file" || beyondMongosh.test(files.read(path)))
    isIncomplete ||= Boolean(isBeyond)
    if (exitCode && !isIncomplete) return 1
    if (exitCode === 1)
      yield* process.write(`the rest of ${path} was skipped: it may use something that is not simulated\n`)
  }
  return 0
}

/** The process of a server whose application answers. `ready`: the words in its log that test libraries wait for, with its usual port. */
const daemon = (ready: string, firstStart?: FirstStart): Program =>
  function* (process, args) {
    if (args.some(isQuestion)) return 0
    const port = chosenPort(process, args)
    const tell = () => process.write(`${port ? ready.replace(/(?<=port\W+)\d+/, `${port}`) : ready}\n`)
    // Init scripts know its variables, but not its options.
    process.kernel.serverPorts.set(process.pid, chosenPort(process, []))
    // The real entrypoint starts a server of its own to fill the data folder, so these words come twice.
    const exitCode = firstStart && process.kernel.policy.isExact ? yield* firstStart(process, tell) : undefined
    if (exitCode) return exitCode
    if (exitCode === 0) yield* process.write("init process complete; ready for start up.\n")
    process.kernel.serverPorts.set(process.pid, port)
    yield* tell()
    return yield* server(process, args)
  }

export const serverPrograms: ReadonlyArray<readonly [string, Program]> = [
  ...["nginx", "nginx-debug"].map((name) => [name, tool(nginx, "cgspe")] as const),
  ...["httpd", "httpd-foreground", "apachectl", "apache2ctl"].map((name) => [name, tool(httpd, "pucrhmD")] as const),
  ["postgres", daemon("LOG:  database system is ready to accept connections", sqlFirstStart("postgres"))],
  [
    "mysqld",
    daemon(
      "/usr/sbin/mysqld: ready for connections.  port: 3306  MySQL Community Server - GPL.",
      sqlFirstStart("mysql"),
    ),
  ],
  [
    "mariadbd",
    daemon("mariadbd: ready for connections.  port: 3306  mariadb.org binary distribution", sqlFirstStart("mysql")),
  ],
  ["mongod", daemon('{"s":"I","c":"NETWORK","msg":"Waiting for connections","attr":{"port":27017}}', mongoFirstStart)],
  ["rabbitmq-server", daemon("Server startup complete; 3 plugins started.")],
  ["ryuk", ryuk],
]
