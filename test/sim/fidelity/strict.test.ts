import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import { placeholdersOf } from "../../../sim/cluster/placeholders.ts"
import { Cluster } from "../../../sim/index.ts"
import { ProjectCluster } from "../../cli/stack/project.ts"

function deploy(cluster: Cluster, service: object): void {
  cluster.deploy({ text: JSON.stringify({ services: { db: service }, volumes: { data: {} } }) }, "strict")
  cluster.converge()
}

const clusterWith = (strict?: boolean): Cluster => new Cluster({ seed: 1, managers: 1, workers: 0, strict })

it("postgres without a password fails by default, and runs without a warning in a lenient cluster", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  deploy(clusterWith(false), { image: "postgres:16" })
  expect(warn).not.toHaveBeenCalled()

  expect(() => deploy(clusterWith(), { image: "postgres:16" })).toThrow(/strict_db.*password/s)
})

it("a published port at which the image does not listen refuses requests by default", () => {
  const cluster = clusterWith()
  deploy(cluster, { image: "nginx:1.27-alpine", ports: ["8080:8000"] })
  expect(() => cluster.fetch("http://localhost:8080/")).toThrow("Connection refused")
})

it("a database that was initialised before needs no password", () => {
  const cluster = clusterWith(true)
  const db = { image: "postgres:16", volumes: ["data:/var/lib/postgresql/data/"] }
  deploy(cluster, { ...db, environment: ["POSTGRES_PASSWORD=example"] })
  deploy(cluster, db)
  expect(
    cluster
      .tasks()
      .map(({ Status }) => Status.State)
      .sort(),
  ).toEqual(["running", "shutdown"])
})

it.each([
  ["postgres:16", "loses"],
  ["postgres:18", "keeps"],
])("with a volume at /var/lib/postgresql, %s %s its data in Docker's swarm", (image, verb) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true, as: "swarm" })
  deploy(cluster, { image, environment: ["POSTGRES_PASSWORD=example"], volumes: ["data:/var/lib/postgresql"] })
  const query = (sql: string) => cluster.exec(cluster.running()[0], `psql -U postgres -c '${sql}'`).exitCode
  expect(query("CREATE TABLE notes (id int)")).toBe(0)
  cluster.failTask(cluster.running()[0])
  cluster.converge()
  expect(query("SELECT * FROM notes") === 0 ? "keeps" : "loses").toBe(verb)
})

it("a script in a host's folder runs as a placeholder", () => {
  const cluster = clusterWith(true)
  deploy(cluster, { image: "alpine", command: "sh /app/run.sh", volumes: ["/srv/app:/app"] })
  expect(cluster.placeholders()).toContainEqual({ service: "strict_db", reason: expect.stringContaining("/srv/app") })
})

it("a placeholder that quotes a log hides the task's password", () => {
  const cluster = clusterWith(true)
  const command = ["sh", "-c", "echo not simulated: LOGIN $$PASSWORD; exec sleep 1d"]
  deploy(cluster, { image: "alpine", command, environment: ["PASSWORD=hünter22"] })
  expect(cluster.placeholders()).toEqual([{ service: "strict_db", reason: "not simulated: LOGIN ***" }])
})

it("a placeholder hides a secret, also beside one that is too short to be hidden", () => {
  const cluster = clusterWith(true)
  const command = ["sh", "-c", "echo not simulated: LOGIN $$(cat /run/secrets/long); exec sleep 1d"]
  const services = { db: { image: "alpine", command, secrets: ["long", "short"] } }
  const secrets = { long: { file: "long" }, short: { file: "short" } }
  const dir = mkdtempSync(join(tmpdir(), "drydock-secrets-"))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, "long"), "hunter2222")
  writeFileSync(join(dir, "short"), "ab")
  cluster.deploy({ text: JSON.stringify({ services, secrets }), dir }, "strict")
  cluster.converge()
  expect(cluster.placeholders()).toEqual([{ service: "strict_db", reason: "not simulated: LOGIN ***" }])
})

async function buildAndRunEverywhere(image: string, strict?: boolean): Promise<ProjectCluster> {
  const shop = new ProjectCluster({ strict })
  shop.write("Dockerfile", 'FROM alpine\nCMD ["sleep", "1d"]')
  await shop.run("build", "-t", image, ".")
  await shop.run("service", "create", "--detach", "--name", "app", "--mode", "global", image)
  shop.cluster.run("30s")
  return shop
}

it.each(["myapp", "acme/myapp", "ghcr.io/acme/myapp:2"])("%s runs only on the node that built it", async (image) => {
  const shop = await buildAndRunEverywhere(image, true)
  expect(shop.cluster.running().map((task) => shop.cluster.hostOf(task))).toEqual(["manager1"])
  expect((await shop.run("node", "ps", "--no-trunc", "worker1")).text).toMatch(/Rejected.*myapp/)
})

it("a build does not take the other tags of its repository from the registry", async () => {
  const shop = await buildAndRunEverywhere("acme/myapp:2", true)
  await shop.run("service", "update", "--detach", "--image", "acme/myapp:1", "app")
  shop.cluster.converge()
  expect(shop.cluster.running()).toHaveLength(shop.cluster.nodes().length)
})

it("a lenient cluster runs an unpushed image everywhere", async () => {
  const shop = await buildAndRunEverywhere("acme/myapp:2", false)
  shop.cluster.converge()
  expect(shop.cluster.running()).toHaveLength(shop.cluster.nodes().length)
})

it("the deploy and why name a placeholder once, however many replicas it has", async () => {
  const shop = new ProjectCluster({ strict: true })
  const deployed = await shop.deploy(
    "services: { api: { image: acme/api:1, deploy: { replicas: 3 } }, cache: { image: redis } }",
  )
  for (const { text } of [deployed, await shop.run("why", "shop")])
    expect(text.match(/.*not simulated.*/g)).toEqual([
      "Placeholders run for programs that are not simulated: shop_api (acme/api:1).",
    ])
  expect((await shop.run("why", "shop_api")).text.match(/The simulation assumes.*/g)).toEqual([
    "The simulation assumes that shop_api works: the program of acme/api:1 is not simulated",
  ])
})

it("why without a name, and a service's own commands, say that a placeholder has converged", async () => {
  const shop = new ProjectCluster({ strict: true }, { servesMachines: true })
  const note = (name: string) =>
    `The simulation assumes that ${name} works: ruby: not simulated: it runs until it is stopped`
  await shop.deploy("services: { api: { image: ruby, command: ruby api.rb }, cache: { image: redis } }")
  expect((await shop.run("service", "create", "--name", "job", "ruby", "ruby", "job.rb")).text).toContain(note("job"))
  expect((await shop.run("service", "update", "--args", "ruby broken.rb", "job")).text).toContain(note("job"))

  const { code, text } = await shop.run("why")
  expect(code, text).toBe(0)
  expect(text.trim().split("\n").sort()).toEqual([
    "Note: Placeholders run for programs that are not simulated: shop_api (ruby:latest).",
    `Note: ${note("job")}`,
    "no problems found",
  ])
})

it.each([
  ["include fastcgi.conf;", 0],
  ["limit_except GET { proxy_pass http://127.0.0.1:81; access_log off; }", 2],
])("nginx starts with a location that has %s", (text, placeholders) => {
  const cluster = clusterWith(true)
  const script = `echo 'server { location / { ${text} } }' >/etc/nginx/conf.d/default.conf; nginx -g 'daemon off;'`
  deploy(cluster, { image: "nginx:alpine", command: ["sh", "-c", script] })
  expect(cluster.tasks().map(({ Status }) => Status.State)).toEqual(["running"])
  expect(cluster.placeholders()).toHaveLength(placeholders)
})

it.each([
  ["/run/secrets/db: No such file", { image: "postgres:16", environment: ["POSTGRES_PASSWORD_FILE=/run/secrets/db"] }],
  ["can't open config file", { image: "redis:7", command: "redis-server /missing.conf" }],
  [
    'duplicate location "/"',
    {
      image: "nginx",
      command: [
        "sh",
        "-c",
        "echo 'server { location / {} location / {} }' >/etc/nginx/conf.d/default.conf; nginx -g 'daemon off;'",
      ],
    },
  ],
])("a task fails with %s", async (words, db) => {
  const shop = new ProjectCluster({ strict: true })
  await shop.deploy(JSON.stringify({ services: { db } }), "--detach")
  shop.cluster.run("20s")
  expect(shop.cluster.tasks().map(({ Status }) => Status.State)).toContain("failed")
  expect((await shop.run("service", "logs", "shop_db")).text).toContain(words)
})

async function deployWithFile(image: string, name: string, text: string): Promise<ProjectCluster["cluster"]> {
  const shop = new ProjectCluster({ strict: true })
  const target = `${image === "nginx" ? "/etc/nginx/conf.d" : "/docker-entrypoint-initdb.d"}/${name}`
  const db = { image, environment: ["POSTGRES_PASSWORD=example"], configs: [{ source: "file", target }] }
  shop.write(name, text)
  await shop.deploy(JSON.stringify({ services: { db }, configs: { file: { file: name } } }), "--detach")
  shop.cluster.run("20s")
  return shop.cluster
}

it.each([
  ["postgres", "a.sql", "CREAT TABLE t (a int);"],
  ["postgres", "a.sql", "create table t (a int,);"],
  ["postgres", "a.sql", "create table t (a int) create table u (a int);"],
  ["postgres", "a.sql", "create table t (a int, a int);"],
  ["postgres", "a.sql", "create table t (a int not null); insert into t values (null);"],
  ["postgres", "a.sql", "create index i on missing (a);"],
  ["postgres", "a.sh", "check() { false | cat; echo done; }; check"],
  ["nginx", "a.conf", "server { root /a; root /b; }"],
  ["nginx", "a.conf", "server { sendfile on keepalive_timeout 65; }"],
  ["nginx", "a.conf", "server { listen 99999; }"],
  ["nginx", "a.conf", "server { return /login; }"],
])("%s fails if its %s is: %s", async (image, name, text) => {
  const cluster = await deployWithFile(image, name, text)
  expect(cluster.tasks().map(({ Status }) => Status.State)).toContain("failed")
})

it("nginx starts with sticky sessions, which its newer releases have", async () => {
  const cluster = await deployWithFile("nginx", "a.conf", "upstream u { server 127.0.0.1; sticky cookie id; }")
  expect(cluster.tasks().map(({ Status }) => Status.State)).toEqual(["running"])
})

it.each([
  ["postgres", "docker_process_sql; echo done", 1],
  ["postgres", "set +e; false; echo done", 1],
  ["postgres", "echo $(false; echo done)", 0],
  ["postgres", "false || echo done", 0],
  ["mongo", "ls /etc/mongod.conf.orig || exit 1", 1],
])("%s with the init script '%s' has %d placeholders", async (image, text, count) => {
  const { world } = await deployWithFile(image, "a.sh", text)
  expect(placeholdersOf(world, () => true)).toHaveLength(count)
})

it("a test prints no note about a stock web server's test page, which it can still ask for", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const cluster = clusterWith(true)
  cluster.deploy({ text: "services: { quiet: { image: nginx } }" }, "stock")
  cluster.converge()
  expect(warn).not.toHaveBeenCalled()
  expect(cluster.placeholders()).toHaveLength(1)
})

it.each([
  ["a name in a variable", "set $to localhost; proxy_pass http://$to:81;", 502],
  ["a name beside a variable", "proxy_pass http://localhost:81$request_uri;", 502],
  ["an address in a variable", "set $to 127.0.0.1; proxy_pass http://$to:81;", 200],
  ["an upstream in a variable", "set $to OWN; proxy_pass http://$to;", 200],
  ["a name that another location has", "proxy_pass http://localhost:82$request_uri;", 200],
])("nginx without a resolver answers as nginx 1.31 does for %s", (_, location, status) => {
  const cluster = clusterWith()
  cluster.createConfig(
    "site",
    `upstream own { server 127.0.0.1:81 resolve; } server { listen 81; listen 82; return 200; }
    server { listen 80; location /other { proxy_pass http://localhost:82; } location / { ${location} } }`,
  )
  const db = {
    image: "nginx",
    ports: ["8080:80"],
    configs: [{ source: "site", target: "/etc/nginx/conf.d/default.conf" }],
  }
  cluster.deploy({ text: JSON.stringify({ services: { db }, configs: { site: { external: true } } }) }, "strict")
  cluster.converge()
  expect(cluster.fetch("http://localhost:8080/").status).toBe(status)
})

it.each([
  ["resolver 127.0.0.11; upstream u { server api resolve; }", "to be in shared memory"],
  ["upstream u { zone u 64k; server api resolve; }", "no resolver defined"],
])("nginx does not start with %s", async (text, error) => {
  const cluster = await deployWithFile("nginx", "a.conf", text)
  expect(
    cluster.world.hosts.flatMap(({ engine }) => engine.containers().flatMap(({ Id }) => engine.logs(Id, {}))),
  ).toContainEqual(expect.objectContaining({ data: expect.stringContaining(error) }))
  expect(cluster.tasks().map(({ Status }) => Status.State)).toContain("failed")
})

it.each([
  ["postgres:18", [], "exits"],
  ["postgres", [], "exits"],
  ["postgres:18", ["PGDATA=/var/lib/postgresql/data"], "runs"],
  ["postgres:17", [], "runs"],
  ["postgres:alpine3.19", [], "runs"],
  ["postgres:bookworm", [], "exits"],
  ["postgis/postgis:18-3.6", [], "exits"],
])("%s with %j and a volume at /var/lib/postgresql/data %s", (image, more, verb) => {
  const db = { image, environment: ["POSTGRES_PASSWORD=example", ...more], volumes: ["data:/var/lib/postgresql/data/"] }
  const start = expect(() => deploy(clusterWith(), db))
  if (verb === "runs") start.not.toThrow()
  else start.toThrow("unused mount/volume")
})

it("the names of links and container_name do not resolve although they have a dot, and other domains do", () => {
  const cluster = clusterWith()
  const services = {
    db: { image: "alpine", command: "sleep 1d", links: ["api:api.internal"] },
    api: { image: "nginx", container_name: "Api.Example.com" },
  }
  cluster.deploy({ text: JSON.stringify({ services }) }, "strict")
  cluster.converge()
  const resolves = (name: string) =>
    cluster.exec(cluster.running("strict_db")[0], ["getent", "hosts", name]).exitCode === 0
  expect(["api.internal", "api.example.com", "db.internal", "api"].filter(resolves)).toEqual(["db.internal", "api"])
})

it.each([[[]], [["data:/var/lib/postgresql"]]])("a project's Postgres 18 runs with the volumes %j", async (volumes) => {
  const shop = new ProjectCluster({})
  const db = { image: "postgres:18", restart: "always", environment: ["POSTGRES_PASSWORD=example"], volumes }
  shop.write("compose.yaml", JSON.stringify({ services: { db }, volumes: { data: {} } }))
  const { code, text } = await shop.run("deploy", "-p", "shop")
  expect(code, text).toBe(0)
})
