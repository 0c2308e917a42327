import { afterAll, beforeAll, describe, expect, it } from "vitest"
import type { DebianHost } from "./debian-host.ts"
import { createService, SystemdCluster, swarm } from "./systemd-cluster.ts"
import { lacksTestbed, released } from "./testbed.ts"

describe.skipIf(lacksTestbed())("two hosts with systemd", () => {
  let cluster: SystemdCluster
  let manager: DebianHost
  let worker: DebianHost
  beforeAll(async () => {
    cluster = new SystemdCluster(2)
    manager = cluster.first
    worker = cluster.hosts[1] ?? expect.unreachable("there is no second host")
    await cluster.start(released(".deb"), "worker")
  })
  afterAll(() => cluster?.remove())

  const onManager = `${createService} --constraint node.role==manager`

  it("drydock finds the daemon without DOCKER_HOST, also over SSH, and --check passes beside it", async () => {
    expect(await manager.run("drydock node ls")).toContain("Leader")
    // A stand-in for ssh, which runs the remote command on this host.
    const start = '#!/bin/sh\\nwhile [ "$1" != -- ]; do shift; done; shift 2'
    await manager.run(`printf '${start}; exec sh -c "$*"' | install /dev/stdin /usr/bin/ssh`)
    expect(await manager.run("drydock -H ssh://host1 node ls")).toContain("Leader")
    expect((await manager.try("drydock -H ssh://host1/ node ls")).stderr).toContain("not a swarm manager")
    // A key that may run only docker's own command.
    await manager.run(`printf '${start}; [ "$*" = "docker system dial-stdio" ] && exec "$@"' >/usr/bin/ssh`)
    expect(await manager.run("drydock -H ssh://host1 ps")).toContain("CONTAINER ID")
    expect(await manager.run("drydock daemon --check")).toContain("All requirements are met")
  })

  it("a reboot without a drain loses no request, and stopping containers still resolve names", async () => {
    // No other host is on this network, so no other DNS server can respond.
    await manager.run(`
      ${swarm} network create --driver overlay own
      ${onManager} --name last --network own --mount type=bind,src=/srv,dst=/srv --stop-grace-period 30s box \\
        sh -c 'trap "sleep 1; nslookup -type=a tasks.last. >/srv/found; exit" TERM; touch /srv/found; sleep 9999 & wait'`)
    await manager.until(`test -e /srv/found && ${swarm} service ls | grep 'last.*1/1'`)
    const { lost } = await cluster.underLoad(worker, async () => {
      await manager.shutDown()
      await manager.boot()
    })
    expect(lost).toBe(0)
    expect(await manager.run("cat /srv/found")).toMatch(/Name:\s+tasks.last/)
  })

  it("Docker stays stopped until it is started, and the journal has that as a warning", async () => {
    await worker.run("systemctl stop docker")
    await manager.until(`${swarm} node ls | grep -E 'host2 +(Disconnected|Down)'`)
    await worker.until("journalctl --unit drydock --priority warning | grep 'the engine does not answer'")
    await worker.until("! systemctl is-active docker.socket")
    expect((await worker.try("systemctl is-active docker")).stdout).toBe("inactive\n")
    await worker.run("systemctl start docker")
    await manager.until(`${swarm} node ls | grep 'host2 *Ready'`)
  })

  it("a restart of Docker keeps its socket, which containers may have mounted", async () => {
    const inode = "stat --format '%i %z' /run/docker.sock"
    const before = await worker.run(inode)
    expect(await worker.run(`systemctl reset-failed docker; systemctl restart docker; ${inode}`)).toBe(before)
  })

  it("after a power cut, a container that had not started gets its secret, and its update completes", async () => {
    await manager.run(`
      echo swordfish | ${swarm} secret create word -
      ${onManager} --name app --secret word --stop-grace-period 1h --update-monitor 1s box sleep 9999`)
    await manager.until(`${swarm} service ls | grep 'app.*1/1'`)
    await manager.run(`${swarm} service update --detach --no-resolve-image --env-add VERSION=2 app`)
    await manager.until(`${swarm} service ps app --format '{{.CurrentState}}' | grep ^Ready`)
    await manager.cutPower()
    await manager.boot()
    const state = `${swarm} service inspect --format '{{.UpdateStatus.State}}' app`
    await manager.until(`${state} | grep -E 'completed|paused'`)
    expect(await manager.run(state)).toBe("completed")
    expect(await manager.run("docker exec $(docker ps --quiet --filter name=app) cat /run/secrets/word")).toBe(
      "swordfish",
    )
  })
})
