import { readFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { lacksDebianHosts, released, report, root, stack } from "../testbed.ts"
import { DebianHost } from "./debian-host.ts"

const swarm = "docker -H unix:///run/drydock.sock"
const rehearse = "rehearse --managers 1 --workers 1 /tmp/stack.yml"
const install = "apt install --yes --no-install-recommends"

describe.skipIf(lacksDebianHosts())("on Debian without Node", () => {
  let host: DebianHost
  beforeAll(async () => {
    host = new DebianHost()
    await host.boot()
    expect((await host.try("command -v node")).status).toBe(1)
    host.put(released(`-linux-${process.arch}.tar.gz`), "drydock.tar.gz")
    host.put(released(".deb"), "drydock.deb")
    await host.run(`echo '${stack}' >stack.yml; chmod a+r stack.yml drydock.*; useradd --create-home user`)
  })
  afterAll(() => host?.remove())

  const asUser = (script: string) => `runuser --user user -- bash -e <<'END'\ncd\nPATH=~/bin:$PATH\n${script}\nEND`

  describe("the archive", () => {
    it("is unpacked anywhere by a user, and rehearses through a link", async () => {
      await host.run(
        asUser(
          `mkdir bin "my tools"; tar -xf /tmp/drydock.tar.gz -C "my tools"; ln -s ~/"my tools"/*/bin/drydock bin/`,
        ),
      )
      expect((await host.try(asUser(`drydock ${rehearse}`))).stdout).toMatch(report)
    })

    it("runs a manager on disk", async () => {
      const script = "drydock up --engine sim: --managers 1 --workers 0; find -name manager.db; drydock down"
      expect(await host.run(asUser(script))).toContain("manager.db")
    })

    it("keeps the environment file of a project from Node", async () => {
      const script = "echo NODE_OPTIONS=--require=tracer >env; drydock compose --env-file env -f /tmp/stack.yml config"
      expect(await host.run(asUser(script))).toContain("image: nginx")
    })

    it("serves the page", async () => {
      const script = `
        drydock watch --web >url &
        trap "kill $!" EXIT
        until [ -s url ]; do kill -0 $!; sleep 0.1; done
        busybox wget -qO- "$(cut -d/ -f1-3 url)/"`
      expect(await host.run(asUser(script))).toMatch(/<title>.*Drydock/)
    })

    it("becomes docker's plugin", async () => {
      expect(await host.run(asUser("drydock install-plugins; docker drydock --version"))).toContain("Drydock version")
    })
  })

  describe("the Debian package", () => {
    const containers = () =>
      host.run("docker inspect --format '{{.Id}} {{.State.StartedAt}} {{.State.Status}}' $(docker ps --all --quiet)")
    const secret = () => host.run("docker exec $(docker ps --quiet | tail -1) /bin/busybox cat /run/secrets/word")
    /** When a new task runs, the agent has also decided about the containers that it found. */
    const scale = async (count: number) => {
      await host.until(`${swarm} service scale --detach web=${count}`)
      await host.until(`${swarm} service ls | grep ${count}/${count}`)
      return (await containers()).split("\n")
    }
    const daemon = () => host.run("systemctl show --value --property MainPID drydock")
    let kept: ReadonlyArray<string> = []

    it("is installed by apt, with completion, a manual page and docker's plugins", async () => {
      expect(await host.run(`${install} ./drydock.deb`)).not.toMatch(/^(W:|dpkg: warning)/m)
      expect(await host.run("dpkg --verify drydock; systemd-analyze verify --man=no drydock.service")).toBe("")
      expect(await host.run(". /usr/share/bash-completion/completions/drydock; complete -p drydock")).toContain(
        "_drydock",
      )
      expect(await host.run("zcat /usr/share/man/man1/drydock.1.gz")).toContain("drydock service create")
      expect((await host.try(`docker ${rehearse}`)).stdout).toMatch(report)
      expect(await host.run("systemctl is-enabled drydock")).toBe("enabled")
    })

    it("answers as soon as systemd has started it, and runs a service", async () => {
      await host.run("echo DRYDOCK_NODE_NAME=first >>/etc/default/drydock")
      expect(await host.run(`systemctl start drydock; ${swarm} swarm init`)).toContain("is now a manager")
      await host.run(`
        tar -c -C / bin/busybox | docker import - busybox:local
        echo swordfish | ${swarm} secret create word -
        ${swarm} network create --driver overlay back
        ${swarm} service create --detach --no-resolve-image --name web --network back --secret word busybox:local /bin/busybox sleep 9999`)
      kept = await scale(1)
      expect(await secret()).toBe("swordfish")
    })

    it("restarts the daemon in an upgrade, and keeps options, swarm, containers and name server", async () => {
      const before = await daemon()
      const nameServer = () => host.run("systemctl list-units --no-legend 'drydock-names-*'")
      const scope = await nameServer()
      expect(scope).toContain("running")
      await host.run(`
        dpkg-deb --raw-extract drydock.deb next
        sed -i '/^Version:/s/$/+1/' next/DEBIAN/control
        dpkg-deb -Znone --build next
        ${install} ./next.deb`)
      expect([before, "0"]).not.toContain(await daemon())
      await host.until(`${swarm} node ls | grep 'first *Ready'`)
      expect((await scale(2)).slice(1)).toEqual(kept)
      expect(await nameServer()).toBe(scope)
    })

    it("keeps needrestart from restarting the daemon after a library's update", async () => {
      const before = await daemon()
      const restart = "needrestart -l -r a 2>&1"
      await host.run(`
        NEEDRESTART_SUSPEND=1 ${install} needrestart
        library=$(realpath /usr/lib/*/libstdc++.so.6); cp $library $library.new; mv $library.new $library`)
      expect(await host.run(restart)).toMatch(/deferred.*drydock.service/s)
      expect(await daemon()).toBe(before)

      await host.run(`rm /etc/needrestart/conf.d/drydock.conf; ${restart}; dpkg --purge needrestart`)
      expect(await daemon()).not.toBe(before)
    })

    it("leaves data and containers when it is purged, and finds them when it is installed again", async () => {
      expect(await host.run("apt purge --yes drydock")).toContain("keeping /var/lib/drydock")
      expect(await daemon()).toBe("0")
      expect(await host.run("find /usr /etc -name '*drydock*'")).toBe("")
      expect(await secret()).toBe("swordfish")
      await host.run(`${install} ./next.deb; systemctl start drydock`)
      expect((await scale(3)).slice(2)).toEqual(kept)
    })

    it("gives way to the archive as a service, set up as the manual says", async () => {
      const manual = readFileSync(join(root, "docs/getting-started/install.md"), "utf8")
      const steps = /As a service:\n\n(.*?)\n\n/s.exec(manual)?.[1] ?? ""
      await host.run(
        `apt purge --yes drydock\n${steps.replaceAll("sudo ", "").replace(/\S+\.tar\.gz/, "drydock.tar.gz")}`,
      )
      expect((await scale(4)).slice(3)).toEqual(kept)
    })
  })
})
