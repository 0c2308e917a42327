// How a recorded case is run: the same script for the real program and for the simulated one.
import { spawnSync } from "node:child_process"
import { once } from "node:events"
import { chmodSync, mkdtempSync, rmSync } from "node:fs"
import { connect } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { type Document, formatDocument, int32, readDocument } from "../../../../sim/programs/applications/mongo/bson.ts"
import { Fields } from "../../../../sim/programs/protocols/fields.ts"

export interface Outcome {
  readonly stdout: string
  readonly stderr: string
  readonly exitCode: number | undefined
}

export interface Subject {
  readonly image: string
  readonly env?: ReadonlyArray<string>
  /** Its container runs the image's own server. */
  readonly isServer?: true
  /** A script for bash, in an empty folder. */
  readonly script: (input: string) => string
  /** The part of an error message that must be the same. */
  readonly error?: RegExp
}

const withLines = (command: string, input: string, end: string): string =>
  `${command} <<'END'\n${input.replaceAll("; ", `${end}\n`)}\nEND`

function nginxScript(input: string): string {
  const [directives, commands] = input.split(" ## ")
  return `URL=127.0.0.1:38080; seq 100 > a.css
    echo "pid $PWD/pid; events {} http { access_log off; include $PWD/types; server { listen $URL; root $PWD;" > n.conf
    for kind in client_body proxy fastcgi uwsgi scgi; do echo "$kind""_temp_path $PWD/temp;"; done > types
    [ -n "$NGINX_VERSION" ] || echo 'types { text/css css; }' >> types
    echo '${directives} } }' >> n.conf
    nginx -e stderr -c $PWD/n.conf; sleep 0.3; ${commands}; kill $(cat pid); sleep 0.3`
}

export const subjects: Readonly<Record<string, Subject>> = {
  bash: { image: "debian:12", script: (input) => input },
  python: { image: "python:3.11", script: (input) => `python3 - <<'END'\n${input}\nEND` },
  nginx: { image: "nginx:1.22", script: nginxScript },
  psql: {
    image: "postgres:15",
    env: ["POSTGRES_PASSWORD=x", "PGUSER=postgres"],
    isServer: true,
    script: (input) =>
      `psql -qc 'drop database if exists t' -c 'create database t'; ${withLines("psql -A t", input, ";")}`,
    error: /ERROR: .*/g,
  },
  mariadb: {
    image: "mariadb:10.11",
    env: ["MARIADB_ALLOW_EMPTY_ROOT_PASSWORD=1"],
    isServer: true,
    script: (input) =>
      `mariadb -e 'drop database if exists t; create database t'; ${withLines("mariadb --default-character-set=utf8mb4 -f t", input, ";")}\ntrue`,
    error: /^ERROR \d+ \(\w+\)/gm,
  },
  redis: {
    image: "redis:7",
    env: ["REDIS_PORT=6379"],
    isServer: true,
    script: (input) => withLines("redis-cli -p $REDIS_PORT", `flushall; ${input}`, ""),
  },
}

export function runReal(script: string): Outcome {
  const cwd = mkdtempSync(join(tmpdir(), "recorded-"))
  // nginx's workers are not root.
  chmodSync(cwd, 0o755)
  const env = { ...process.env, LC_ALL: "C", TZ: "UTC" }
  const { stdout, stderr, status } = spawnSync("bash", ["-c", script], { cwd, env, encoding: "utf8" })
  rmSync(cwd, { recursive: true })
  return { stdout, stderr, exitCode: status ?? undefined }
}

/** Sends one command to the mongod at MONGO_PORT. */
export async function askRealMongo(command: Document): Promise<Document> {
  const socket = connect(Number(process.env.MONGO_PORT), "127.0.0.1")
  const body = `\0\0\0\0\0${formatDocument(command)}`
  socket.write([16 + body.length, 1, 0, 2_013].map(int32).join("") + body, "latin1")
  const [reply] = await once(socket, "data")
  socket.destroy()
  return readDocument(new Fields(reply.toString("latin1").slice(21)))
}
