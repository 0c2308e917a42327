import type { Program } from "../../docker/kernel/process.ts"
import { noteGap } from "../tools/refusal.ts"
import { tool } from "../tools/tool.ts"
import { dockerize } from "./dockerize.ts"
import { curl, wget } from "./http.ts"
import { mongosh } from "./mongosh.ts"
import { mysql } from "./mysql.ts"
import { dig, getent, nc, netstat, nslookup, ping, telnet } from "./probes.ts"
import { pgIsReady, psql } from "./psql.ts"
import { redisCli } from "./redis-cli.ts"

/** Options that take a value. */
const valued = (letters: string, words: string): ReadonlyArray<string> => [...letters, ...words.split(" ")]

/** Where no network is simulated, it succeeds and says nothing. */
const networked = (program: Program): Program =>
  function* (process, args) {
    if (process.kernel.network) return yield* program(process, args)
    noteGap(process)
    return 0
  }

const netcat: Program = (process, args) => {
  const end = args.includes("-e") ? args.indexOf("-e") : args.length
  return tool((_, line) => nc(process, line, args.slice(end + 1)), "wpsiofXq")(process, args.slice(0, end))
}

const curlWords =
  "output header data data-raw data-binary json request max-time connect-timeout user user-agent cookie url retry " +
  "retry-delay retry-max-time write-out unix-socket cacert proto noproxy data-urlencode form upload-file dump-header"

const byNames: Readonly<Record<string, Program>> = {
  dockerize,
  getent: tool(getent),
  "netstat ss": tool(netstat),
  "nc netcat": netcat,
  nslookup: networked(tool(nslookup)),
  "dig host": networked(tool(dig, "tp")),
  telnet: networked(tool(telnet)),
  ping: networked(tool(ping, "cWwisItpM")),
  wget: networked(tool(wget, valued("OTtoPUY", "output-document timeout tries header post-data user-agent"))),
  curl: networked(tool(curl, valued("oHdXmuAbceFTwxKECDrUQtyYz", curlWords))),
  "redis-cli valkey-cli": networked(tool(redisCli, valued("hpaun", "pass user pattern"), true)),
  pg_isready: networked(tool(pgIsReady, valued("hpdUt", "host port dbname username timeout"))),
  "pg_dump pg_dumpall": networked(tool(psql, valued("hpdUfF", "host port dbname username file"))),
  "psql createdb dropdb createuser": networked(
    tool(psql, valued("hpdUcfvFPO", "host port dbname username command file set")),
  ),
  "mysql mysqladmin mysqldump mariadb mariadb-admin mariadb-dump": networked(mysql),
  "mongosh mongo": networked(
    tool(mongosh, valued("upf", "file eval host port username password authenticationDatabase")),
  ),
}

/** Programs that use the network. */
export const clients: ReadonlyArray<readonly [string, Program]> = Object.entries(byNames).flatMap(([names, program]) =>
  names.split(" ").map((name) => [name, program] as const),
)
