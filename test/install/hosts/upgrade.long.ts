import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { drydockVersion } from "../../../core/version.ts"
import { lacksDebianHosts, released } from "../testbed.ts"
import type { DebianHost } from "./debian-host.ts"
import { removeDocker, SystemdCluster, swarm } from "./systemd-cluster.ts"

describe.skipIf(lacksDebianHosts())("three managers of the previous release, under load", () => {
  let cluster: SystemdCluster
  beforeAll(async () => {
    cluster = new SystemdCluster(3)
    await cluster.boot()
    await hostAt(3).run(removeDocker)
    await cluster.laptop.run(`for n in 1 2 3; do
      drydock machine create --ssh admin@10.77.0.1$n --package ${process.env.DRYDOCK_PREVIOUS_DEB} host$n
    done`)
    await cluster.serve()
  })
  afterAll(() => cluster?.remove())

  const hostAt = (number: number): DebianHost => cluster.hosts[(number - 1) % 3] ?? expect.unreachable("no such host")
  const onAll = (script: string) => Promise.all(cluster.hosts.map((host) => host.run(script)))

  /** Clients use the next host meanwhile. A write from before must be on this host afterwards. */
  async function withoutLoss(number: number, name: string, act: (host: DebianHost) => Promise<void>): Promise<void> {
    const host = hostAt(number)
    await host.run(`echo kept | ${swarm} config create ${name} -`)
    const { sent, lost } = await cluster.underLoad(hostAt(number + 1), async () => {
      await act(host)
      await host.until(`${swarm} node ls | grep -cE 'Ready +Active +(Leader|Reachable)' | grep -x 3`)
    })
    process.stderr.write(`${name}: ${lost} of ${sent} requests lost\n`)
    expect(lost).toBe(0)
    expect(await host.run(`${swarm} config inspect --pretty ${name}`)).toContain("kept")
  }

  it("machine upgrade saves and unlocks each, stops at a failure, goes on when repeated, and keeps all containers", () =>
    withoutLoss(1, "upgrade", async () => {
      const { laptop } = cluster
      const upgrade = `drydock machine upgrade --package ${released(".deb")}`
      const upgraded = `drydock machine ls --format '{{.Version}}' | grep -cFx ${drydockVersion}`
      const containers = await onAll("docker ps --quiet")
      await laptop.run(
        "drydock --context drydock swarm update --autolock; drydock --context drydock swarm unlock-key --quiet >unlock-key",
      )
      expect((await laptop.try(`echo wrong | ${upgrade}`)).stderr).toContain("not its unlock key")

      await laptop.run(`${upgrade} host2 <unlock-key`)
      await onAll("apt-mark hold drydock")
      const { stdout, stderr } = await laptop.try(`${upgrade} <unlock-key`)
      expect(stderr).toContain("cannot install Drydock")
      expect(stdout.match(/^Upgrading/gm)).toHaveLength(1)
      expect(await laptop.run(upgraded)).toBe("1")
      const hashOfCopy = `sha256sum /var/lib/drydock.before-${drydockVersion}/{manager.db,node.json}`
      const copies = await onAll(hashOfCopy)

      await onAll("apt-mark unhold drydock")
      await laptop.run(`${upgrade} <unlock-key; drydock --context drydock swarm update --autolock=false`)
      expect(await laptop.run(upgraded)).toBe("3")
      expect(await onAll(hashOfCopy)).toEqual(copies)
      expect(await onAll("docker ps --quiet")).toEqual(containers)
    }))

  it.each([1, 2, 3])("host%i reboots without a drain", (number) =>
    withoutLoss(number, `reboot${number}`, async (host) => {
      await host.shutDown()
      await host.boot()
    }),
  )
})

describe.skipIf(lacksDebianHosts())("a manager and a worker with public addresses", () => {
  let cluster: SystemdCluster
  beforeAll(() => {
    cluster = new SystemdCluster(2)
    return cluster.boot()
  })
  afterAll(() => cluster?.remove())

  it("use the tunnel, and accept no VXLAN from the network", async () => {
    const { first, hosts, laptop } = cluster
    for (const [index, host] of hosts.entries()) {
      await host.run(`busybox ip address add 198.51.100.${index + 1}/24 dev eth0`)
      const options = index === 0 ? "--advertise-addr 198.51.100.1" : "--role worker"
      const create = `drydock machine create --ssh root@${host.machine?.address} --package ${released(".deb")}`
      expect(await laptop.run(`${create} ${options} host${index + 1}`)).toContain("with the encrypted tunnel")
    }
    await cluster.serve()
    await cluster.underLoad(first, async () => {})

    // iptables sees what Drydock's own rules have let in.
    await first.run("for port in 4789 4788; do iptables -A INPUT -i eth0 -p udp --dport $port; done")
    await laptop.run("for port in 4789 4788; do echo >/dev/udp/10.77.0.11/$port; done")
    await first.until("iptables -vS INPUT | grep '4788 -c 1 '")
    expect(await first.run("iptables -vS INPUT")).toContain("4789 -c 0 0")
  })
})
