// Small stacks whose outcome is recorded on a real engine, and compared with the simulation.
import { cpSync, mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"

/** Compose keys, and two of our own. */
interface Service {
  readonly [key: string]: unknown
  readonly deploy?: { readonly replicas?: number }
  /** Texts by their path in the container. They become configs. */
  readonly files?: Readonly<Record<string, string>>
  /** The container's port that is published. */
  readonly target?: number
}

export type Stack = Readonly<Record<string, Service>>

export interface Sample {
  readonly name: string
  readonly services: Stack
  /** The published port. */
  readonly port: number | undefined
  readonly isCorrect: boolean
  /** If it brings its own files: their folder, and the compose file's sections besides `services`. */
  readonly project?: { readonly folder: string; readonly sections: object }
}

export interface StackOutcome {
  readonly verdict: "runs" | "fails"
  /** To GET / at the published port: the status, with the body if that is one line; or "none". */
  readonly answer?: string
}

export const images = { nginx: "nginx:1.22", postgres: "postgres:15", redis: "redis:7.0", node: "node:20" }

const siteFile = "/etc/nginx/conf.d/default.conf"
const nginx = (more: Service): Service => ({ image: images.nginx, target: 80, ...more })
const conf = (text: string, more: Service = {}): Service =>
  nginx({ ...more, files: { [siteFile]: text, ...more.files } })
const site = (text: string, more?: Service): Service => conf(`server { ${text} }`, more)
/** It restarts, because its upstream may get its DNS name later. */
const proxy = (url: string): Service => site(`location / { proxy_pass ${url}; }`, { deploy: {} })

const check = (test: string): Service => ({ healthcheck: { test, interval: "15s", retries: 6 } })
const postgres = (more: Service): Service => ({
  image: images.postgres,
  environment: { POSTGRES_PASSWORD: "example" },
  ...more,
})
const init = (name: string, text: string): Service => ({ files: { [`/docker-entrypoint-initdb.d/${name}`]: text } })
const redis = (command: string, more?: Service): Service => ({ image: images.redis, command, ...more })

const node = (text: string, more?: Service): Service => ({
  image: images.node,
  command: "node /app/main.js",
  files: { "/app/main.js": text },
  ...more,
})
const serve = (address: string): string =>
  `require("http").createServer((_, response) => response.end("app")).listen(${address})`
const app = node(serve("3000"))

export const mistakes: Readonly<Record<string, Stack>> = {
  "missing-semicolon": { web: site("listen 80 location / { return 200 up; }") },
  "missing-brace": { web: site("location / { return 200 up;") },
  "misspelt-directive": { web: site("location / { proxy_pas http://127.0.0.1; }") },
  "site-as-main-config": { web: nginx({ files: { "/etc/nginx/nginx.conf": "server { listen 80; }" } }) },
  "main-config-as-site": { web: conf("events {} http { server { listen 80; } }") },
  "misspelt-upstream": { web: site("location / { proxy_pass http://ap:3000; }"), app },
  "upstream-without-scheme": { web: site("location / { proxy_pass 127.0.0.1:3000; }") },
  "upstream-on-localhost": { web: proxy("http://127.0.0.1:3000"), app },
  "wrong-upstream-port": { web: proxy("http://app:8080"), app },
  "missing-certificate": { web: site("listen 443 ssl; ssl_certificate /site.pem; ssl_certificate_key /site.key;") },
  "wrong-target-port": { web: nginx({ target: 8080 }) },
  "listens-elsewhere": { web: site("listen 8080; return 200 up;") },
  "wrong-root": { web: site("root /srv/missing;") },
  "nginx-as-daemon": { web: nginx({ command: "nginx" }) },
  "missing-host-folder": { web: nginx({ volumes: ["/srv/missing-site:/usr/share/nginx/html:ro"] }) },
  "no-password": { db: postgres({ environment: {} }) },
  "empty-password": { db: postgres({ environment: { POSTGRES_PASSWORD: "" } }) },
  "init-without-table": { db: postgres(init("a.sql", "INSERT INTO notes VALUES (1);")) },
  "init-syntax-error": { db: postgres(init("a.sql", "CREAT TABLE notes (id int);")) },
  "init-script-exits": { db: postgres(init("a.sh", "exit 1")) },
  "redis-as-daemon": { cache: redis("redis-server --daemonize yes") },
  "misspelt-redis-option": { cache: redis("redis-server --apendonly yes") },
  "missing-script": { app: { image: images.node, command: "node server.js" } },
  "missing-module": { app: node('require("./routes")') },
  "node-on-loopback": { app: node(serve('3000, "127.0.0.1"'), { target: 3000 }) },
  "unknown-user": { app: { ...app, user: "deploy" } },
}

export const correct: Readonly<Record<string, Stack>> = {
  "other-port": { web: site("listen 8080; return 200 up;", { target: 8080 }) },
  "own-main-config": { web: nginx({ files: { "/etc/nginx/nginx.conf": "events{} http{server{return 200 main;}}" } }) },
  "config-by-option": {
    web: nginx({
      command: "nginx -c /own.conf",
      files: { "/own.conf": "daemon off; events{} http{server{return 200 own;}}" },
    }),
  },
  "quoted-semicolon": { web: site('return 200 "a;b}#c";') },
  "included-file": { web: site("include /part.inc;", { files: { "/part.inc": "return 200 part;" } }) },
  "mapped-variable": { web: conf("map $uri $word { default other; / home; } server { return 200 $word; }") },
  "fallback-page": { web: site("root /srv; try_files /none /app.html =404;", { files: { "/srv/app.html": "page" } }) },
  "default-server": { web: conf("server { return 404; } server { listen 80 default_server; return 200 second; }") },
  "rate-limit": {
    web: conf("limit_req_zone $uri zone=all:1m rate=9r/s; server { limit_req zone=all; return 200 up; }"),
  },
  "late-lookup": {
    web: site("resolver 127.0.0.11; location /a { set $to later; proxy_pass http://$to; } location / { return 204; }"),
  },
  "proxy-to-tasks": { web: proxy("http://tasks.app:3000"), app },
  "proxy-to-alias": { web: proxy("http://api:3000"), app: { ...app, networks: { default: { aliases: ["api"] } } } },
  "host-folder": { web: site("return 200 up;", { volumes: ["/usr/share:/srv:ro"] }) },
  "trusted-clients": { db: postgres({ environment: { POSTGRES_HOST_AUTH_METHOD: "trust" } }) },
  "password-file": {
    db: postgres({ environment: { POSTGRES_PASSWORD_FILE: "/word" }, files: { "/word": "example" } }),
  },
  "port-by-variable": {
    db: postgres({
      environment: { POSTGRES_PASSWORD: "example", PGPORT: 5433 },
      ...check("pg_isready -h 127.0.0.1 -p 5433"),
    }),
  },
  "init-with-view": { db: postgres(init("a.sql", "CREATE VIEW ones AS SELECT 1 AS id; SELECT * FROM ones;")) },
  "init-by-shell": {
    db: postgres({
      ...init("a.sh", 'psql -U postgres -c "CREATE TABLE notes (id int)"'),
      ...check('psql -U postgres -c "SELECT * FROM notes"'),
    }),
  },
  "client-without-password": { db: postgres({ environment: {}, command: "sleep 3600" }) },
  "redis-options-only": { cache: redis("--port 6380", check("redis-cli -p 6380 ping")) },
  "redis-config-file": {
    cache: redis("redis-server /r.conf", { files: { "/r.conf": "port 7000\n" }, ...check("redis-cli -p 7000 ping") }),
  },
  "redis-password": {
    cache: redis("redis-server --requirepass example", check("redis-cli -a example ping | grep PONG")),
  },
  "inline-script": { app: { image: images.node, command: ["node", "-e", serve("80")], target: 80 } },
  "node-port-by-variable": { app: node(serve("process.env.PORT"), { environment: { PORT: 4000 }, target: 4000 }) },
  "numeric-user": { app: { ...app, user: "4321", read_only: true, target: 3000 } },
  "late-listener": { app: node(`setTimeout(() => ${serve("3000")}, 3000)`, { target: 3000 }) },
}

export const stacks = Object.entries({ ...mistakes, ...correct }).map<Sample>(([name, services], index) => ({
  name,
  services,
  port: Object.values(services).some(({ target }) => target) ? 8000 + index : undefined,
  isCorrect: name in correct,
}))

export const taskCount = (services: Stack): number =>
  Object.values(services).reduce((sum, { deploy }) => sum + (deploy?.replicas ?? 1), 0)

/** Writes a stack's files into a folder of its name. Returns the path of the compose file. */
export function writeStack(parent: string, { name, services, port, project }: Sample): string {
  const folder = join(parent, name)
  mkdirSync(folder, { recursive: true })
  if (project) cpSync(project.folder, folder, { recursive: true })

  const configs: Record<string, { readonly file: string }> = {}
  const addConfig = ([target, text]: readonly [string, string]): object => {
    const source = `file${Object.keys(configs).length}`
    writeFileSync(join(folder, source), text)
    configs[source] = { file: `./${source}` }
    return { source, target }
  }
  const entries = Object.entries(services).map(([key, { files = {}, target, ...keys }]) => [
    key,
    {
      deploy: { restart_policy: { condition: "none" } },
      configs: Object.entries(files).map(addConfig),
      ports: target ? [`${port}:${target}`] : [],
      ...keys,
    },
  ])

  const path = join(folder, "stack.json")
  const file = { version: "3.9", services: Object.fromEntries(entries), configs, ...project?.sections }
  writeFileSync(path, JSON.stringify(file))
  return path
}

export function describeAnswer(status: number, body: string): string {
  if (status === 0) return "none"
  return body.includes("\n") ? String(status) : `${status} ${body}`.trim()
}
