// Each test counts the rows of a real Postgres, and the servers that the engines run.

import { execFileSync } from "node:child_process"
import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest"
import { removeWithMounts } from "../../testbed/clean-up.ts"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { importRealImage, missingRealImages } from "../../testbed/real-images.ts"
import { drydockOn } from "../../testbed/volumes/database.ts"
import { managerCli } from "./manager-cli.ts"

const slowly = { every_ms: 500 }
/** The image has this folder, so a new volume gets its owner. */
const data = "/data"
const sftpServer = "/usr/lib/openssh/sftp-server"

const create = `initdb --no-sync --auth trust && echo 'host all all all trust' >>${data}/pg_hba.conf`
const serve = "exec postgres -c listen_addresses=* -c jit=off"
const entrypoint = `[ -f ${data}/PG_VERSION ] || { ${create}; }; ${serve}`

function missingShare(): string | undefined {
  if (["/dev/fuse", "/usr/bin/sshfs", sftpServer].every((path) => existsSync(path))) return undefined
  const reason = "a share needs /dev/fuse, sshfs and an SFTP server"
  if (process.env.CI === "true") throw new Error(reason)
  process.stderr.write(`skipped: ${reason}\n`)
  return reason
}

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("Postgres keeps every row", () => {
  let fleet: Fleet
  let root: string
  const { swarm } = managerCli(() => fleet)
  const node = (index: number) => fleet.cluster.nodes[index] ?? expect.unreachable()
  const engine = (index: number) => fleet.engines[index] ?? expect.unreachable()
  const drydock = (...args: ReadonlyArray<string>) => drydockOn(node(0), ...args)
  const onWorker = { placement: { constraints: ["node.role==worker"] } }

  async function servers(name = "") {
    const listings = fleet.engines.map(async (dockerd, host) => {
      if (dockerd.pid === undefined) return []
      const lines = (await dockerd.docker("ps", "--no-trunc", "--format={{.Names}} {{.Command}}")).split("\n")
      const names = lines.filter((line) => line.includes("exec postgres")).map((line) => line.replace(/ .*/, ""))
      return names.filter((own) => own.includes(name)).map((own) => ({ host, name: own }))
    })
    return (await Promise.all(listings)).flat()
  }

  async function sql(statement: string, name?: string): Promise<string> {
    const [only = expect.unreachable("no server runs"), ...others] = await servers(name)
    expect(others).toEqual([])
    return await engine(only.host).docker("exec", only.name, "psql", "-h127.0.0.1", "-qtAc", statement)
  }

  const table = "create table if not exists t (n int)"
  const rows = (name?: string) =>
    eventually("Postgres answers", () => sql(`${table}; select count(*) from t`, name), slowly)
  async function addRows(name?: string): Promise<void> {
    await rows(name)
    await sql("insert into t select generate_series(1, 50)", name)
  }

  const says = (text: string) =>
    eventually(
      `why says "${text}"`,
      async () => {
        const report = await drydock("why").catch(String)
        expect(report.replace(/\s+/g, " ")).toContain(text)
        return report.replace(/\s+/g, " ")
      },
      slowly,
    )

  function folder(name: string): string {
    const path = join(root, name)
    mkdirSync(path, { recursive: true })
    chownSync(path, 999, 999)
    return path
  }

  const postgres = (mount: unknown, more = {}) => ({
    image: "real/postgres",
    pull_policy: "never",
    restart: "always",
    user: "postgres",
    stop_signal: "SIGINT",
    environment: { PGDATA: data },
    command: ["sh", "-c", entrypoint],
    volumes: [mount],
    deploy: onWorker,
    ...more,
  })

  const fileOf = (name: string) => join(folder(`${name}-project`), "compose.yaml")
  function deploy(name: string, services: object, ...flags: ReadonlyArray<string>) {
    writeFileSync(fileOf(name), JSON.stringify({ name, services, volumes: { data: {} } }))
    return drydock("deploy", "--file", fileOf(name), ...flags)
  }

  function runOld(host: number, mount: string) {
    const options = `--name=old --restart=always --user=postgres --stop-signal=SIGINT --env=PGDATA=${data} -v ${mount}`
    return engine(host).docker("run", "--detach", ...options.split(" "), "real/postgres", "sh", "-c", entrypoint)
  }

  async function switchWorkerOff(): Promise<void> {
    await node(1).end("SIGKILL")
    await engine(1).terminate()
  }

  async function switchWorkerOn(): Promise<void> {
    await engine(1).start()
    node(1).start()
    await answering(node(1))
  }

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), "drydock-servers-"))
    chmodSync(root, 0o755)
    fleet = await startFleet({ managers: 1, workers: 1 })
    await Promise.all(fleet.engines.map((dockerd) => importRealImage(dockerd, "postgres")))
  })
  afterEach(async () => {
    for (const id of (await swarm("service", "ls", "--quiet")).split("\n")) if (id) await swarm("service", "rm", id)
    await eventually("no server is left", async () => (await servers()).length === 0, slowly)
  })
  afterAll(async () => {
    await fleet?.end()
    if (root) removeWithMounts(root)
  })

  it("through a reboot after the advice for its old container, which why names if somebody starts it", async () => {
    const mount = `${folder("taken")}:${data}`
    await runOld(1, mount)
    await addRows()
    await deploy("taken", { db: postgres(mount) }, "--detach")
    const [, advice = ""] = /'(docker [^']*docker stop old)'/.exec(await says("docker stop old")) ?? []
    await addRows()
    for (const command of advice.split(" && ")) await engine(1).docker(...command.split(" ").slice(1))
    await addRows()

    await switchWorkerOff()
    await switchWorkerOn()
    await addRows()
    expect([await rows(), await servers("old")]).toEqual(["200", []])

    await engine(1).docker("start", "old")
    await says("the container old on worker1 run on one data directory")
    await engine(1).docker("rm", "--force", "old")
  })

  it("when it is renamed, scaled, or run again with compose run", async () => {
    const db = postgres({ type: "bind", source: folder("renamed"), target: data })
    await deploy("renamed", { db })
    await addRows()
    await expect(deploy("renamed", { postgres: db })).rejects.toThrow("would both run a database")
    await addRows()
    await deploy("renamed", { postgres: db }, "--prune")
    await addRows()

    await swarm("service", "scale", "--detach", "renamed_postgres=2")
    await says("run one replica")
    await addRows()
    await drydock("compose", "--file", fileOf("renamed"), "run", "-d", "--name=again", "-eTZ=UTC", "postgres")
    const job = () => swarm("service", "ps", "--no-trunc", "again")
    await eventually("the job waits", async () => (await job()).includes("compose stop postgres"), slowly)
    await addRows()
    expect(await rows()).toBe("250")
  })

  it("when it restarts beside a backup container", async () => {
    await deploy("saved", { db: postgres(`data:${data}`) })
    await addRows()
    const options = "--name=backup --restart=unless-stopped --volume=saved_data:/source".split(" ")
    await engine(1).docker("run", "--detach", ...options, "busybox", "sleep", "1d")
    const before = await servers()
    await swarm("service", "update", "--force", "--quiet", "saved_db")
    await addRows()
    expect(await rows()).toBe("100")
    expect(await servers()).not.toEqual(before)
    await engine(1).docker("rm", "--force", "backup")
  })

  describe("at the mount point of the official image", () => {
    const home = "/var/lib/postgresql"
    const official = `${home}/data`

    /** An image with a script of its own, whose name and command say nothing of Postgres. */
    async function build(name: string, directory: string, ...changes: ReadonlyArray<string>): Promise<void> {
      const script = `#!/bin/sh\nexport PGDATA=${directory}\n${entrypoint.replaceAll(data, directory)}\n`
      const write = `printf %s "$0" >/start && chmod +x /start && mkdir -p ${official} && chown -R postgres ${home}`
      await engine(1).docker("run", "--name=build", "real/postgres", "sh", "-c", write, script)
      const all = ['CMD ["/start"]', "USER postgres", "STOPSIGNAL SIGINT", ...changes]
      await engine(1).docker("commit", ...all.map((change) => `--change=${change}`), "build", name)
      await engine(1).docker("rm", "build")
    }
    const running = async (name: string) =>
      (await engine(1).docker("ps", "--format={{.Names}}", `--filter=name=${name}`)).split("\n").filter(Boolean)
    const add = (name: string) =>
      eventually(
        `${name} takes rows`,
        async () => {
          const [container = ""] = await running(name)
          const statement = `${table}; insert into t select generate_series(1, 50); select count(*) from t`
          return await engine(1).docker("exec", container, "psql", "-h127.0.0.1", "-qtAc", statement)
        },
        slowly,
      )
    const remove = (...names: ReadonlyArray<string>) => engine(1).docker("rm", "--force", ...names)

    it("beside harmless neighbours, and a self-built server that returns at a boot", async () => {
      await build("example/db", official, `VOLUME ${official}`)
      const mount = `${folder("neighbours")}:${official}`
      const command = ["sh", "-c", entrypoint.replaceAll(data, official)]
      await engine(1).docker("run", "-d", "--name=old", "--restart=always", "-v", mount, "example/db")
      await add("old")
      await engine(1).docker("stop", "old")
      await deploy("near", { db: postgres(mount, { command, environment: { PGDATA: official } }) })
      await add("near_db")

      const neighbour = [
        "run",
        "-d",
        "--restart=always",
        "--stop-timeout=0",
        `--volumes-from=${await running("near_db")}`,
      ]
      await engine(1).docker(...neighbour, "--name=cron", "busybox", "sh", "-c", "crond; sleep 1d")
      await engine(1).docker(...neighbour, "--name=shell", "-it", "busybox", "sh")
      await swarm("service", "update", "--force", "--quiet", "near_db")
      expect(await add("near_db")).toBe("150")

      await switchWorkerOff()
      await switchWorkerOn()
      await says("docker stop old")
      expect([await add("old"), await running("near_db")]).toEqual(["200", []])
      await remove("old")
      expect([await add("near_db"), await running("cron")]).toEqual(["250", ["cron"]])
      await remove("cron", "shell")
    })

    it("if its image sets no PGDATA, and its home is mounted", async () => {
      const image = "kartoza/postgis:17-3.5"
      await build(image, `${home}/17/main`)
      const mount = `${folder("home")}:${home}`
      await engine(1).docker("run", "-d", "--name=old", "-v", mount, image)
      await add("old")
      await deploy("gis", { db: postgres(mount, { image, command: undefined, environment: {} }) }, "--detach")
      await says("docker stop old")
      expect([await add("old"), await running("gis_db")]).toEqual(["100", []])
      await engine(1).docker("stop", "old")
      expect(await add("gis_db")).toBe("150")
      await remove("old")
    })
  })

  it("that it acknowledges after a failover, also on connections that were open before", async () => {
    await swarm("node", "update", "--availability=pause", "manager1")
    const deployment = { labels: { "drydock.volume": "per-node" } }
    await deploy("lost", { db: postgres(`data:${data}`, { deploy: deployment, ports: ["5432:5432"] }) })
    await rows()
    await swarm("node", "update", "--availability=active", "manager1")

    // Each keeps one connection, and exits when that ends.
    const write = (host: string) =>
      `while echo 'insert into t values (1);'; do sleep 0.2; done | psql -h ${host} -U postgres`
    const client = (name: string, network: string, host: string) =>
      swarm("run", "-d", `--name=${name}`, `--network=${network}`, "real/postgres", "sh", "-c", write(host))
    await swarm(
      "service",
      "create",
      "--quiet",
      "--name=idle",
      "--network=lost_default",
      "--no-resolve-image",
      "--stop-grace-period=0s",
      "--constraint=node.role==manager",
      "busybox",
      "sleep",
      "1d",
    )
    const idle = `container:${await engine(0).docker("ps", "-q", "--filter=name=idle")}`
    await client("client-vip", idle, "db")
    await client("client-task", idle, "tasks.db")
    await client("client-host", "host", node(0).address)
    await client("client-port", "bridge", node(0).address)
    const sessions = "select count(*) from pg_stat_activity where query like 'insert%'"
    await eventually("all clients write", async () => (await sql(sessions)) === "4", slowly)

    await node(1).end("SIGKILL")
    const clients = () => engine(0).docker("ps", "-q", "--filter=name=client-")
    await eventually("their connections are reset", async () => (await clients()) === "", slowly)
    await eventually("the replacement runs beside the old server", async () => (await servers()).length === 2, slowly)

    node(1).start()
    await answering(node(1))
    const tables = () => engine(0).inNamespace("nft", "list", "tables")
    await eventually("the rules are gone", async () => !(await tables()).includes("cut-off"), slowly)
  })

  it("in a copy that empties its folder at each start, and fails while its source is away", async () => {
    const script = `set -e; rm -rf ${data}/*; pg_dump -h db -f /tmp/dump; ${create}
      postgres -c listen_addresses= & until psql -f /tmp/dump; do sleep 0.2; done; kill -INT $$!; wait; ${serve}`
    const copy = postgres(`${folder("copy")}:${data}`, { command: ["sh", "-c", script] })
    const db = postgres(`${folder("source")}:${data}`)
    await deploy("standby", { db })
    await addRows("_db")
    await deploy("standby", { db, copy })
    expect(await rows("_copy")).toBe("50")
    await swarm("service", "update", "--force", "--quiet", "standby_copy")
    await rows("_copy")
    await addRows("_db")

    await swarm("service", "scale", "standby_db=0")
    const [{ name = "" } = {}] = await servers("_copy")
    await engine(1).docker("stop", name)
    const failures = async () => (await swarm("service", "ps", "standby_copy")).match(/non-zero exit/g)?.length ?? 0
    await eventually("it fails twice", async () => (await failures()) >= 2, slowly)
    await swarm("service", "scale", "standby_db=1")
    expect(await rows("_copy")).toBe("100")
  })

  it.skipIf(missingShare() !== undefined)("on a share, beside an old server or a dead daemon", async () => {
    // sshfs talks to the server through a pipe.
    const [share, ssh] = [folder("share"), join(root, "ssh")]
    writeFileSync(ssh, `#!/bin/sh\nexec ${sftpServer}\n`, { mode: 0o755 })
    mkdirSync(join(folder("exported"), "db"), 0o700)
    const options = `ssh_command=${ssh},allow_other,uid=999,gid=999`
    execFileSync("sshfs", ["-o", options, `nas:${folder("exported")}`, share], { stdio: "ignore" })
    const source = join(share, "db")

    await runOld(0, `${source}:${data}`)
    await addRows()
    await swarm("node", "update", "--availability=pause", "manager1")
    await deploy("shared", { db: postgres({ type: "bind", source, target: data }, { deploy: {} }) }, "--detach")
    await says("on manager1: the database in the container old runs on it")
    await addRows()
    await engine(0).docker("stop", "old")
    await addRows()
    await swarm("node", "update", "--availability=active", "manager1")
    await node(1).end("SIGKILL")
    await says("Power that host off first")
    await addRows()
    await swarm("node", "update", "--availability=drain", "worker1")
    await swarm("service", "update", "--force", "--detach", "shared_db")
    await says("Power that host off first")
    await addRows()

    await engine(1).terminate()
    await drydock("volume", "use", "--force", source, "manager1")
    await addRows()
    await switchWorkerOn()
    await swarm("node", "update", "--availability=active", "worker1")
    expect([await rows(), await servers()]).toMatchObject(["300", [{ host: 0 }]])
  })
})
