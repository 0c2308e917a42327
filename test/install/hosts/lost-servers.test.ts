import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { eventually } from "../../../testbed/eventually.ts"
import { type Pebble, startPebble } from "../../../testbed/https/pebble.ts"
import { addSiteImages, copyProjects, siteDomain, visitSite } from "../../../testbed/https/site.ts"
import { missingRealImages } from "../../../testbed/real-images.ts"
import { readPage } from "../../support/manual.ts"
import { lacksDebianHosts, released } from "../testbed.ts"
import type { DebianHost } from "./debian-host.ts"
import { engineOf } from "./guide.ts"
import type { Laptop } from "./laptop.ts"
import { removeDocker, SystemdCluster } from "./systemd-cluster.ts"

/** Two stages of a first boot, each of which lasts until a file appears. In the second, the real apt and dpkg hold their locks. */
const firstBoot = `
  mkdir -p update/DEBIAN
  printf '%s\\n' 'Package: update' 'Version: 1' 'Architecture: all' 'Maintainer: none' 'Description: slow' >update/DEBIAN/control
  printf '%s\\n' '#!/bin/sh' 'touch /tmp/updating; until [ -e /tmp/updated ]; do sleep 0.2; done' >update/DEBIAN/postinst
  chmod -R 755 update; dpkg-deb --build update
  systemd-run --no-block --unit cloud-final --service-type oneshot sh -c 'until [ -e /tmp/booted ]; do sleep 0.2; done'
  systemd-run apt-get install --yes /tmp/update.deb`

describe.skipIf(lacksDebianHosts() || missingRealImages())("an HTTPS site on a cloud's servers", () => {
  let cluster: SystemdCluster
  let laptop: Laptop
  let pebble: Pebble
  beforeAll(async () => {
    cluster = new SystemdCluster(3)
    laptop = cluster.laptop
    await cluster.boot()
    pebble = await startPebble(laptop.machine)
    copyProjects(laptop.home, pebble)
    await laptop.run(`ln -s ${released(".deb")} drydock.deb; echo swordfish >passphrase`)
  })
  afterAll(async () => {
    await pebble?.stop()
    await cluster?.remove()
  })

  const drydock = "drydock --context drydock"
  const restoring = "--restore swarm.backup --passphrase-file passphrase"
  const patiently = { every_ms: 500, timeout_ms: 240_000 }
  const host = (number: number): DebianHost => cluster.hosts[number - 1] ?? expect.unreachable("no such host")
  const addressOf = (number: number): string => host(number).machine?.address ?? ""
  const create = (number: number, rest = `host${number}`): string =>
    `drydock machine create --ssh admin@${addressOf(number)} --package drydock.deb ${rest}`
  const savedServers = () => laptop.run("cat .docker/contexts/meta/*/meta.json")
  const pullImages = (server: DebianHost) => addSiteImages(engineOf(server, laptop), pebble)

  async function refusalOf(command: string): Promise<string> {
    const { status, stderr, stdout } = await laptop.try(command)
    expect(status, stdout).toBe(1)
    return stderr
  }

  async function expectSiteOn(...numbers: ReadonlyArray<number>): Promise<void> {
    for (const address of numbers.map(addressOf)) {
      const visit = () => visitSite(laptop.machine, address, siteDomain, pebble, "--connect-timeout", "10")
      expect(await eventually(`${address} serves the site`, visit, patiently)).toContain("Hello")
    }
  }

  /** These are all nodes, and all saved servers. */
  async function expectManagers(...names: ReadonlyArray<string>): Promise<void> {
    const nodes = await laptop.run(`${drydock} node ls --format '{{.Hostname}} {{.ManagerStatus}}'`)
    expect(nodes.replaceAll(/ (Leader|Reachable)/g, "").split("\n")).toEqual(names)
    expect((await laptop.run("drydock machine ls --format {{.Name}} | sort")).split("\n")).toEqual(names)
  }

  it.each([142, 0])(
    "machine create shows the advice of an image that refuses root, and exits with %i",
    async (code) => {
      await host(1).run(`
      echo 'Log in as "admin", not as "root".' >/etc/advice
      sed '1s|^|command="cat /etc/advice; exit ${code}" |' ~admin/.ssh/authorized_keys >~root/.ssh/authorized_keys`)
      expect(await refusalOf(create(1).replace("admin", "root"))).toContain(
        /The host says.*/.exec(readPage("servers"))?.[0],
      )
    },
  )

  it("it waits for each server's first updates, and then all three serve the site", async () => {
    await host(3).run(removeDocker)
    for (const number of [1, 2, 3]) {
      const server = host(number)
      await server.run(firstBoot)
      await server.until("test -e updating")
      await laptop.run(`
        ${create(number)} >output${number} &
        says() { until grep -qs "$1" output${number}; do kill -0 $!; ((SECONDS < 240)); sleep 0.2; done; }
        says 'Waiting for cloud-init'; touch ${server.pathOf("booted")}
        says 'Waiting for apt and dpkg'; touch ${server.pathOf("updated")}
        wait $!`)
    }

    await Promise.all(cluster.hosts.map(pullImages))
    pebble.setRecord(siteDomain, addressOf(2))
    await laptop.run(`${drydock} network create --driver overlay edge`)
    await laptop.run("cd edge; drydock deploy; cd ../site; drydock deploy")
    await expectSiteOn(1, 2, 3)
  })

  it("a lost manager is replaced as the guide shows, and only the printed commands remove it", async () => {
    await host(1).cutPower()
    await pullImages(await cluster.addHost())
    await host(2).until("drydock node ls | grep 'host1 *Down.*Unreachable'")
    await expectSiteOn(2, 3)

    const printed = await laptop.agreeTo(create(4))
    const [, shown = ""] = /host4\n(The manager.*?)\n```/s.exec(readPage("servers")) ?? expect.unreachable()
    for (const line of shown.split("\n").filter((line) => line !== "...")) expect(printed).toContain(line)
    expect(await host(2).run("drydock node ls")).toContain("host1")

    await laptop.follow(printed)
    await expectManagers("host2", "host3", "host4")
    await expectSiteOn(2, 3, 4)
  })

  it("the site survives the next loss, and the printed commands free that server's name", async () => {
    await host(3).cutPower()
    await pullImages(await cluster.addHost())
    await host(2).until("drydock node ls | grep 'host3.*Unreachable'")
    await laptop.follow(await refusalOf(create(5, "host3")))
    await laptop.run(create(5, "host3"))
    await expectManagers("host2", "host3", "host4")
    await expectSiteOn(2, 4, 5)
  })

  it("a manager without a quorum prevents a restore, and the printed command continues with it", async () => {
    await laptop.run(`${drydock} swarm backup --passphrase-file passphrase swarm.backup; rm -r edge site`)
    await Promise.all([host(4).cutPower(), host(5).cutPower()])
    await pullImages(await cluster.addHost())
    expect(await refusalOf(create(6, `${restoring} --yes new1`))).toContain("a manager still answers: host2")

    await laptop.follow(await refusalOf(create(6)))
    expect(await laptop.run(`${drydock} node ls`)).toMatch(/host2.*Leader/)
  })

  it("a locked manager prevents it too", async () => {
    await host(2).run("drydock swarm update --autolock; systemctl restart drydock")
    expect(await refusalOf(create(6, `${restoring} --yes new1`))).toContain("a manager still answers: host2")
  })

  it("after the loss of all, a script needs --yes, and a restore that fails keeps the saved servers", async () => {
    await host(2).cutPower()
    const before = await savedServers()
    expect(await refusalOf(create(6))).toContain("--restore BACKUP")
    expect(await refusalOf(create(6, `${restoring} new1`))).toMatch(/(host\d does not answer.*){3}pass --yes/s)
    await host(6).run("! command -v drydock")

    // The daemon's address is free when it is checked, and taken when the restore needs it.
    await host(6).run(`
      mkdir /etc/systemd/system/drydock.service.d
      printf '%s\\n' [Service] 'ExecStartPost=busybox httpd -p 2377' >/etc/systemd/system/drydock.service.d/port.conf`)
    expect(await refusalOf(create(6, `${restoring} --yes new1`))).toContain("Stopped at step 4")
    await host(6).run("rm -r /etc/systemd/system/drydock.service.d")
    expect(await savedServers()).toBe(before)
  })

  it("the backup brings the site back on fresh servers, without its source", async () => {
    pebble.setRecord(siteDomain, addressOf(6))
    await laptop.follow(await laptop.agreeTo(create(6, `${restoring} host2`)))
    await expectSiteOn(6)
    expect(await refusalOf(create(6, `${restoring} --yes host2`))).toContain("needs a fresh server")

    await Promise.all([cluster.addHost(), cluster.addHost()])
    await laptop.run(`${create(7, "host3")}; ${create(8, "host4")}`)
    await expectManagers("host2", "host3", "host4")
    await expectSiteOn(6, 7, 8)
  })
})
