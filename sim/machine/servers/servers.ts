import type { Dialect } from "../applications/sql/catalog.ts"
import { initialise, scripts } from "../applications/sql/database.ts"
import { isQuestion } from "../engine/options.ts"
import type { Program } from "../kernel/process.ts"
import { tool } from "../tools/tool.ts"
import { httpd } from "./httpd.ts"
import { nginx } from "./nginx/master.ts"
import { ryuk } from "./ryuk.ts"
import { server } from "./stand-in.ts"

/** The process of a server whose application answers. `ready`: the words in its log that test libraries wait for. */
const daemon = (ready: string, dialect?: Dialect): Program =>
  function* (process, args) {
    if (args.some(isQuestion)) return 0
    const { files, now, isTask } = process.kernel
    const first = dialect && !isTask ? initialise({ files, now, env: process.env }, dialect) : undefined
    for (const [name] of first && files.find(scripts)?.type === "folder" ? files.list(scripts) : []) {
      if (!name.endsWith(".sh")) continue
      process.kernel.listen(true)
      yield* process.write(`running ${scripts}/${name}\n`)
      const env = new Map([
        ["POSTGRES_USER", "postgres"],
        ["POSTGRES_DB", process.env.get("POSTGRES_USER") ?? "postgres"],
        ...process.env,
      ])
      yield* process.wait(process.spawn(["bash", `${scripts}/${name}`], env))
    }
    // The real entrypoint starts a server of its own to fill the data folder, so these words come twice.
    const lines = first ? [ready, ...first, "init process complete; ready for start up.", ready] : [ready]
    yield* process.write(`${lines.join("\n")}\n`)
    return yield* server(process, args)
  }

export const serverPrograms: ReadonlyArray<readonly [string, Program]> = [
  ...["nginx", "nginx-debug"].map((name) => [name, tool(nginx, "cgspe")] as const),
  ...["httpd", "httpd-foreground", "apachectl", "apache2ctl"].map((name) => [name, tool(httpd, "pucrhmD")] as const),
  ["postgres", daemon("LOG:  database system is ready to accept connections", "postgres")],
  ["mysqld", daemon("/usr/sbin/mysqld: ready for connections.  port: 3306  MySQL Community Server - GPL.", "mysql")],
  ["mariadbd", daemon("mariadbd: ready for connections.  port: 3306  mariadb.org binary distribution", "mysql")],
  ["mongod", daemon('{"s":"I","c":"NETWORK","msg":"Waiting for connections","attr":{"port":27017}}')],
  ["rabbitmq-server", daemon("Server startup complete; 3 plugins started.")],
  ["ryuk", ryuk],
]
