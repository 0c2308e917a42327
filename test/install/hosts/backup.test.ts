import { readFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { Lan } from "../../../testbed/lan.ts"
import { missingRealImages } from "../../../testbed/real-images.ts"
import { lacksDebianHosts, released, root, testbed } from "../testbed.ts"
import { DebianHost } from "./debian-host.ts"
import { Laptop } from "./laptop.ts"
import { prepare } from "./systemd-cluster.ts"

const page = readFileSync(join(root, "docs/guides/nightly-backup.md"), "utf8")
const [repository = "", timer = "", restore = "", restoreData = ""] = [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(
  ([, script]) => script,
)

const postgres = `if [ ! -f /data/PG_VERSION ]; then
  initdb --no-sync --auth trust --wal-segsize 1 /data && echo 'host all all all trust' >>/data/pg_hba.conf
fi
exec postgres -D /data -c listen_addresses='*' -c jit=off`

/** All images are built, so new hosts can get them only from the backup. */
const project = {
  name: "shop",
  services: {
    db: {
      build: ".",
      user: "postgres",
      command: ["sh", "-c", postgres],
      volumes: ["data:/data"],
      healthcheck: { test: "psql -c ''", interval: "1s", start_period: "5m" },
      deploy: { placement: { constraints: ["node.role==worker"] } },
    },
    app: {
      build: ".",
      command: "httpd -f -h /site",
      volumes: ["./site:/site:ro", "cache:/cache", "/srv/uploads:/uploads"],
      ports: ["8080:80"],
      deploy: { placement: { constraints: ["node.role==manager"] } },
    },
    proxy: {
      build: ".",
      environment: { HOST: "{{.Node.Hostname}}" },
      command: ["sh", "-c", "[ -f /certificates/key ] || echo $$HOST >/certificates/key; exec sleep 1000"],
      stop_signal: "SIGKILL",
      volumes: ["certificates:/certificates"],
      deploy: { mode: "global" },
    },
  },
  volumes: { data: {}, cache: {}, certificates: {} },
}

const sql = "psql -h db -U postgres --quiet --no-align --tuples-only -c"
const scripts = {
  create: `${sql} 'create table if not exists ledger (id serial)' && echo created`,
  add: `${sql} 'insert into ledger default values returning id'`,
  list: `${sql} 'select id from ledger'`,
  upload: "echo picture >/uploads/photo && echo uploaded",
  download: "cat /uploads/photo",
}
const request = ({ machine }: DebianHost, script: keyof typeof scripts): string =>
  `timeout 40 busybox wget -qO- http://${machine?.address}:8080/cgi-bin/${script}`

async function startHost(lan: Lan, name: string): Promise<DebianHost> {
  const host = new DebianHost(lan)
  onTestFinished(() => host.remove())
  await prepare(host, name, released(".deb"))
  return host
}

async function rentHost(lan: Lan, laptop: Laptop): Promise<DebianHost> {
  const host = new DebianHost(lan)
  onTestFinished(() => host.remove())
  await host.boot()
  await laptop.rent(host)
  return host
}

async function joinAsWorker(manager: DebianHost, worker: DebianHost): Promise<void> {
  const token = await manager.run("drydock swarm join-token --quiet worker")
  await worker.run(`drydock swarm join --token ${token} ${manager.machine?.address}`)
}

async function deploy(manager: DebianHost): Promise<void> {
  manager.put(join(testbed, "images/postgres.tar"), "postgres.tar")
  await manager.run(
    "docker import postgres.tar base; mkdir -p /srv/uploads shop/site/cgi-bin; echo 'FROM base' >shop/Dockerfile",
  )
  for (const [name, script] of Object.entries(scripts))
    await manager.run(
      `install /dev/stdin shop/site/cgi-bin/${name} <<'END'\n#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n${script}\nEND`,
    )
  await manager.run(`cd shop; cat >compose.yaml <<'END'\n${JSON.stringify(project)}\nEND\ndrydock deploy`)
}

it.skipIf(lacksDebianHosts() || missingRealImages())(
  "the manual's nightly backup brings a project back on new hosts, with every acknowledged row",
  async () => {
    const lan = new Lan()
    onTestFinished(() => lan.remove())
    const [manager, ...workers] = await Promise.all([
      startHost(lan, "old1"),
      startHost(lan, "old2"),
      startHost(lan, "old3"),
    ])
    await manager.run("drydock swarm init")
    for (const worker of workers) await joinAsWorker(manager, worker)
    await deploy(manager)
    await manager.until(`${request(manager, "create")} | grep created`)
    await manager.until(`${request(manager, "upload")} | grep uploaded`)
    await manager.run(
      `systemd-run bash -c 'while ((SECONDS < 600)); do ${request(manager, "add")} >>/tmp/rows; sleep 0.1; done'`,
    )
    await manager.run(repository)
    await manager.until("(($(wc -l <rows) > 10))")

    // The timer has missed a night, so it fires when it starts.
    await manager.run(
      "mkdir -p /var/lib/systemd/timers; touch -d '2 days ago' /var/lib/systemd/timers/stamp-drydock-backup.timer",
    )
    await manager.run(timer)
    await manager.until("journalctl --unit drydock-backup | grep -E 'Finished|Failed'")
    expect(await manager.run("journalctl --unit drydock-backup")).toMatch(/longest pause.*Finished/s)

    // On the next night, one volume cannot be saved.
    await manager.run('mknod "$(docker volume inspect --format {{.Mountpoint}} shop_cache)/null" c 1 3')
    await manager.run(`echo 'DRYDOCK_ON_PROBLEM=echo "$DRYDOCK_MESSAGE" >/tmp/alert' >>/etc/default/drydock`)
    await expect(manager.run("systemctl start drydock-backup")).rejects.toThrow()
    await manager.until("grep 'Problem: the nightly backup has failed' alert")

    await manager.run('rm "$(docker volume inspect --format {{.Mountpoint}} shop_cache)/null"')
    const acknowledged = (await manager.run("cat rows")).split("\n")
    await manager.run("systemctl start drydock-backup")

    for (const worker of workers) await worker.remove()
    const laptop = new Laptop(lan.add())
    onTestFinished(() => laptop.remove())
    const [first, second] = await Promise.all([rentHost(lan, laptop), rentHost(lan, laptop)])
    await manager.run("tar -cf offsite.tar -C / mnt/backup etc/drydock-backup bin/restic")
    await laptop.run(`tar -xf ${manager.pathOf("offsite.tar")}; ln -s ${released(".deb")} drydock.deb`)
    await manager.remove()

    const variables = "export RESTIC_REPOSITORY=mnt/backup/restic RESTIC_PASSWORD_FILE=etc/drydock-backup/password"
    await laptop.follow(
      await laptop.run(`${variables}\n${restore.replace("10.77.0.14", first.machine?.address ?? "")}`),
    )
    await laptop.run(
      `drydock machine create --ssh root@${second.machine?.address} --package drydock.deb --role worker new2`,
    )
    expect(await second.run("docker ps --all --quiet --filter name=shop_db")).toBe("")

    // The proxy has had three nodes with other names, so the restore says how to go on.
    const refusal = await laptop.run(`! ${restoreData.trim()} 2>&1`)
    const flags = refusal.match(/--node \S+=\w+|(?<=another copy\. To go without it, add )--exclude \S+/g) ?? []
    expect(flags, refusal).toHaveLength(3)
    await laptop.run(restoreData.replace(" restore ", ` restore ${flags.join(" ")} `))

    const keyOn = (host: DebianHost) =>
      host.run('docker exec "$(docker ps --quiet --filter name=shop_proxy)" cat /certificates/key')
    expect([await keyOn(first), await keyOn(second)].sort()).toEqual(["old1", "old2"])
    expect(await first.run(request(first, "download"))).toBe("picture")

    await first.until(`${request(first, "list")} | grep .`)
    expect((await first.run(request(first, "list"))).split("\n")).toEqual(expect.arrayContaining(acknowledged))
    expect(Number(await first.run(request(first, "add")))).toBeGreaterThan(acknowledged.length)
  },
)
