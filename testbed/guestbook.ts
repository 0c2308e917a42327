// The project in examples/guestbook on real engines. Its images cannot be pulled here, so they are made from real programs.
import { execFile } from "node:child_process"
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Dockerd } from "./dockerd.ts"
import { main } from "./node-process.ts"
import { importRealImage } from "./real-images.ts"

const root = join(main, "../../..")

/** Like the official image, it runs the init folder when the database is new. */
const startPostgres = `#!/bin/sh -e
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync --auth trust
  echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
  cat /docker-entrypoint-initdb.d/*.sql | postgres --single postgres
fi
exec postgres -h '*' -c jit=off
`

const images = {
  nginx: ["nginx:1.27-alpine", "STOPSIGNAL SIGQUIT", 'CMD ["nginx", "-g", "daemon off;"]'],
  // It has pg already, so npm has nothing to do.
  node: ["node:22-alpine", "COPY node_modules /node_modules", "COPY npm /bin/"],
  postgres: [
    "postgres:17-alpine",
    "COPY start pg_isready /bin/",
    "ENV PGDATA=/var/lib/postgresql/data",
    "RUN mkdir -p $PGDATA && chown postgres $PGDATA",
    "USER postgres",
    "STOPSIGNAL SIGINT",
    'CMD ["start"]',
  ],
} as const

/** Gives an engine the project's images, and returns the folder with a copy of the project. */
export async function prepareGuestbook(engine: Pick<Dockerd, "folder" | "docker">): Promise<string> {
  const context = join(engine.folder, "bases")
  mkdirSync(context)
  for (const name of readdirSync(join(root, "node_modules")).filter((name) =>
    /^(pg|postgres-|split2|xtend)/.test(name),
  ))
    cpSync(join(root, "node_modules", name), join(context, "node_modules", name), { recursive: true })
  const scripts = { start: startPostgres, npm: "#!/bin/sh\n", pg_isready: '#!/bin/sh\nexec psql "$@" -c ""\n' }
  for (const [name, text] of Object.entries(scripts)) writeFileSync(join(context, name), text, { mode: 0o755 })
  for (const name of ["nginx", "node", "postgres"] as const) {
    const [tag, ...instructions] = images[name]
    await importRealImage(engine, name)
    writeFileSync(join(context, "Dockerfile"), [`FROM real/${name}`, ...instructions].join("\n"))
    await engine.docker("build", "--quiet", "--tag", tag, context)
  }
  const folder = join(engine.folder, "guestbook")
  cpSync(join(root, "examples/guestbook"), folder, { recursive: true })
  return folder
}

export function replaceIn(path: string, old: string | RegExp, text: string): void {
  const before = readFileSync(path, "utf8")
  const after = before.replace(old, text)
  if (after === before) throw new Error(`${path} does not have ${old}`)
  writeFileSync(path, after)
}

export interface Ran {
  readonly code: number | string
  /** Both streams. */
  readonly text: string
}

/** Runs `drydock` in a folder. */
export const drydockIn = (
  cwd: string,
  variables: Readonly<Record<string, string>>,
  ...args: ReadonlyArray<string>
): Promise<Ran> =>
  new Promise((resolve) => {
    const env = { ...process.env, ...variables }
    execFile(process.execPath, [main, ...args], { cwd, env, timeout: 900_000 }, (error, stdout, stderr) =>
      resolve({ code: error ? (error.code ?? "killed") : 0, text: stdout + stderr }),
    )
  })
