import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { readPage } from "../../support/manual.ts"
import { lacksDebianHosts, released, root } from "../testbed.ts"
import type { DebianHost } from "./debian-host.ts"
import { addBaseImages, firstBlock, followGuide } from "./guide.ts"
import type { Laptop } from "./laptop.ts"
import { createService, SystemdCluster, swarm } from "./systemd-cluster.ts"

describe.skipIf(lacksDebianHosts())("three fresh servers with systemd and sshd", () => {
  let cluster: SystemdCluster
  let laptop: Laptop
  let manager: DebianHost
  let worker: DebianHost
  beforeAll(async () => {
    cluster = new SystemdCluster(3)
    laptop = cluster.laptop
    manager = cluster.first
    worker = cluster.hosts[1] ?? expect.unreachable("there is no second host")
    await cluster.boot()
    await laptop.run(`cp -r ${root}/examples/guestbook .; ln -s ${released(".deb")} drydock.deb`)
  })
  afterAll(() => cluster?.remove())

  const onManager = `${createService} --constraint node.hostname==host1`
  const createSecond = "drydock machine create --ssh root@10.77.0.12 --package drydock.deb host2"

  it("machine create makes a cluster of the first, and changes nothing when it is repeated", async () => {
    await followGuide(laptop, 1)
    const daemon = await manager.run("systemctl show --property MainPID drydock")
    expect(await laptop.run("drydock machine create --ssh root@10.77.0.11 host1")).toContain("is a node already")
    expect(await manager.run("systemctl show --property MainPID drydock")).toBe(daemon)
  })

  it("it names blocked ports and refuses another system before it installs anything", async () => {
    await manager.run("iptables -A INPUT -p udp --dport 4789 -j DROP")
    await worker.run("iptables -A INPUT -p tcp --dport 2377 -j REJECT")
    const { stderr } = await laptop.try(createSecond)
    for (const host of [manager, worker]) await host.run("iptables -D INPUT 1")
    expect(stderr.match(/ufw allow.*/g)).toEqual([
      "ufw allow from 10.77.0.11 to any port 2377 proto tcp",
      /ufw allow.*/.exec(readPage("servers"))?.[0],
    ])

    await worker.run("sed -i s/^ID=debian/ID=fedora/ /etc/os-release")
    expect((await laptop.try(createSecond)).stderr).toMatch(/needs Debian or Ubuntu.*daemon.md/)
    await worker.run("sed -i s/^ID=fedora/ID=debian/ /etc/os-release; ! command -v drydock")
  })

  it("after the guide's four commands, each serves the guestbook, and no log has a token", async () => {
    await Promise.all([addBaseImages(cluster), followGuide(laptop, 2).then(() => followGuide(laptop, 3))])
    await followGuide(laptop, 4)
    for (const host of cluster.hosts) {
      expect(await laptop.run(`curl -fsS --retry 5 --retry-all-errors ${host.machine?.address}:8090`)).toContain(
        "Hello, visitor",
      )
      expect(await host.run("journalctl")).not.toContain("SWMTKN")
    }
    expect((await laptop.try("drydock stack rm guestbook")).stderr).toContain("--context drydock")
    await laptop.run(`cd guestbook\n${firstBlock("ci")}\ndrydock stack rm guestbook`)
  })

  it("drydock finds the daemon without DOCKER_HOST, also over SSH, and --check passes beside it", async () => {
    expect(await manager.run("drydock node ls")).toContain("Leader")
    expect(await laptop.run("drydock -H ssh://root@10.77.0.11 node ls")).toContain("Leader")
    expect((await laptop.try("drydock -H ssh://root@10.77.0.11/ node ls")).stderr).toContain("not a swarm manager")
    // A key that may run only docker's own command.
    await manager.run(`
      gpasswd --add admin docker
      echo '[ "$SSH_ORIGINAL_COMMAND" = "docker system dial-stdio" ] && exec $SSH_ORIGINAL_COMMAND' >/srv/only
      sed -i '1s|^|restrict,command="sh /srv/only" |' ~admin/.ssh/authorized_keys`)
    expect(await laptop.run("drydock -H ssh://admin@10.77.0.11 ps")).toContain("CONTAINER ID")
    expect(await manager.run("drydock daemon --check")).toContain("All requirements are met")
  })

  it("machine upgrade waits for the quorum, saves a manager's data, and loses no request", async () => {
    const upgrade = "drydock machine upgrade --package drydock.deb host3"
    const third = cluster.hosts[2] ?? expect.unreachable("there is no third host")
    await third.run("sed -i '/^Package: drydock$/,/^$/s/^Version:.*/&~earlier/' /var/lib/dpkg/status")
    await manager.run("systemctl stop drydock")
    await third.until(`${swarm} node ls | grep 'host1.*Unreachable'`)
    await third.until(`${swarm} node ls | grep -cE 'Ready +Active +(Leader|Reachable)' | grep -x 2`)
    expect(await laptop.run("drydock --context drydock node ls")).toContain("continuing on ssh://")
    expect((await laptop.try(upgrade)).stderr).toContain("would lose the quorum")
    await manager.run("systemctl start drydock")
    await manager.until(`${swarm} node ls | grep -cE 'Ready +Active +(Leader|Reachable)' | grep -x 3`)

    await cluster.serve()
    // User data that never exits must not hold up an upgrade.
    await third.run("systemd-run --no-block --unit cloud-final --service-type oneshot sleep infinity")
    const { lost } = await cluster.underLoad(third, () => followGuide(laptop, 1, "upgrading"))
    await third.run("systemctl stop cloud-final")
    expect(lost).toBe(0)
    expect(
      await third.run("ls /var/lib/drydock.before-*/{manager.db,shipped/version.json}; dpkg-query --show drydock"),
    ).not.toContain("earlier")
  })

  it("machine ls shows changed roles, and another context refuses a worker of this swarm", async () => {
    await laptop.run("drydock --context drydock node demote host2 host3")
    await worker.until(`${swarm} info | grep 'Is Manager: false'`)
    await manager.until(`${swarm} node ls | grep -cE 'Leader|[Rr]eachable' | grep -x 1`)
    expect(await laptop.run("drydock machine ls --format '{{.Role}}'")).toBe("manager\nworker\nworker")
    expect((await laptop.try(`DOCKER_CONTEXT=other ${createSecond}`)).stderr).toContain("is in another swarm")
  })

  it("the socket gets the group docker when that is created after the daemon's start", async () => {
    await worker.run(`
      groupmod --new-name later docker; systemctl restart drydock
      [ $(stat --format %G /run/drydock.sock) = root ]
      groupmod --new-name docker later`)
    await worker.until("stat --format %G /run/drydock.sock | grep -x docker")
  })

  it("a reboot without a drain loses no request, and with live-restore, tasks still stop in time to resolve names", async () => {
    // No other host is on this network, so no other DNS server can respond.
    await manager.run(`
      echo '{ "live-restore": true }' >/etc/docker/daemon.json; systemctl reload docker
      ${swarm} network create --driver overlay own
      ${onManager} --name last --network own --mount type=bind,src=/srv,dst=/srv --stop-grace-period 30s box \\
        sh -c 'trap "sleep 1; nslookup -type=a tasks.last. >/srv/found; exit" TERM; touch /srv/found; sleep 9999 & wait'`)
    await manager.until(`test -e /srv/found && ${swarm} service ls | grep 'last.*1/1'`)
    await manager.until("docker info | grep 'Live Restore Enabled: true'")
    await manager.run("rm /etc/docker/daemon.json")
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
