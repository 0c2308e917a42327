// One cluster goes through all scenarios, in order. Times are reported and not checked: they depend on this machine.
import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { drydockIn, replaceIn } from "../../testbed/guestbook.ts"
import { type Pebble, startPebble } from "../../testbed/https/pebble.ts"
import { addSiteImages, copyProjects, visitSite } from "../../testbed/https/site.ts"
import { describeVisits, visitDuring } from "../../testbed/https/visitors.ts"
import { enter } from "../../testbed/lan.ts"
import { cutPower, restorePower } from "../../testbed/power.ts"
import { missingRealImages } from "../../testbed/real-images.ts"

const hosts = [0, 1, 2]
const without = (host: number) => hosts.filter((other) => other !== host)
const report = (line: string) => process.stderr.write(`https: ${line}\n`)
const guide = readFileSync("docs/guides/https.md", "utf8")
const isMissing = (missingDockerd() ?? missingRealImages()) !== undefined

describe.skipIf(isMissing)("examples/edge in front of two copies of examples/https, on three real engines", () => {
  let fleet: Fleet
  let lasting: Pebble
  let shortLived: Pebble
  /** The one of those two that Caddy uses. */
  let pebble: Pebble
  const sites = ["site.test", "blog.test"]
  /** Listed, but not visited before that host is dead. */
  const spareName = (host: number) => `spare${host}.test`
  const slowly = { every_ms: 500, timeout_ms: 200_000, context: () => pebble.log().slice(-2_000) }
  const node = (host: number) => fleet.cluster.nodes[host] ?? expect.unreachable()
  const engine = (host: number) => fleet.engines[host] ?? expect.unreachable()
  const path = (name = "") => join(fleet.cluster.folder, "projects", name)
  const caddyfile = () => path("edge/conf/Caddyfile")
  const addSite = (domain: string, project: string) =>
    appendFileSync(caddyfile(), `import site ${domain} ${project}_app:3000\n`)

  beforeAll(async () => {
    fleet = await startFleet({ managers: 3, workers: 0 })
    // Debian 12's curl sometimes fails an HTTP/2 upload with error 55 when its socket's send buffer is full.
    // So the visitors get a buffer that holds a whole request.
    enter(fleet.outside.namespace, "sysctl", "-qw", "net.ipv4.tcp_wmem=4096 1048576 4194304")
    lasting = await startPebble(fleet.outside)
    shortLived = await startPebble(fleet.lan.add(), { validity_s: 45 })
    pebble = lasting
    for (const authority of [lasting, shortLived]) {
      for (const domain of [...sites, "unlisted.test"]) authority.setRecord(domain, node(0).address)
      for (const host of hosts) authority.setRecord(spareName(host), node((host + 1) % 3).address)
    }
    await addSiteImages(engine(0), lasting, shortLived)
    copyProjects(path(), pebble)
    cpSync(path("site"), path("blog"), { recursive: true })
    replaceIn(path("blog/compose.yaml"), "name: site", "name: blog")
    replaceIn(path("blog/app/server.mjs"), "Hello", "Blog")
    const drop = 'if (request.headers.drop) return console.log("dropped"), request.socket.destroy()'
    replaceIn(path("blog/app/server.mjs"), "const client", `${drop}\nconst client`)
  })

  afterAll(async () => {
    await Promise.all([lasting?.stop(), shortLived?.stop()])
    await fleet?.end()
  })

  async function drydock(command: string, host = 0) {
    const env = { DOCKER_HOST: `unix://${node(host).socketPath}`, DOCKER_CONFIG: fleet.cluster.folder }
    const args = command.replace(/^deploy/, "deploy --build-on manager").split(" ")
    const { code, text } = await drydockIn(path(), env, ...args)
    if (code !== 0) throw new Error(`exit code ${code}: ${text}`)
    return text
  }

  const deploy = (project: string) => drydock(`deploy -f ${project}/compose.yaml`)

  /** Rejects if the wrong project answers. It is a POST request, which neither curl nor Caddy sends twice. */
  async function visit(host: number, domain: string, ...options: string[]) {
    const page = await visitSite(
      fleet.outside,
      node(host).address,
      domain,
      pebble,
      "--data",
      "x".repeat(64_000),
      ...options,
    )
    expect(page).toMatch(domain === "blog.test" ? /^Blog/ : /^Hello/)
    return page
  }

  /** A host passes connections to the Caddys in turn, so without other visitors these reach all of them. */
  const visitEveryCaddy = (host: number, domain: string, ...options: string[]) =>
    Promise.all([...hosts, ...hosts].map(() => visit(host, domain, ...options)))

  async function healthy(host: number, name: string) {
    const ids = await engine(host).docker("ps", "--quiet", "--filter", `name=${name}`, "--filter", "health=healthy")
    return ids.split("\n").filter(Boolean)
  }

  function settled(on = hosts) {
    const check = async () => {
      for (const host of on) expect(await healthy(host, "edge_caddy")).toHaveLength(1)
      expect((await Promise.all(on.map((host) => healthy(host, "_app")))).flat()).toHaveLength(4)
    }
    return eventually("each host has a Caddy, and all apps run", check, slowly)
  }

  async function failuresDuring(what: string, work: () => Promise<unknown>, through = hosts, ...options: string[]) {
    const requests = sites.flatMap((domain) => through.map((host) => () => visit(host, domain, ...options)))
    const visits = await visitDuring(requests, work)
    report(`${what}: ${describeVisits(visits)}`)
    return visits.flatMap(({ error }) => error ?? [])
  }

  it("takes over the certificate of a project's own Caddy with the guide's commands", async () => {
    cpSync("testbed/https/own-caddy", path("site"), { recursive: true })
    writeFileSync(path("site/.env"), `DOMAIN=site.test\nACME_CA=${pebble.directory}\n`)
    await deploy("site")
    await eventually("the old Caddy serves", () => visit(0, "site.test"), slowly)
    expect(pebble.issued()).toBe(1)

    cpSync("examples/https/compose.yaml", path("site/compose.yaml"))
    replaceIn(path("edge/compose.yaml"), /certificates:$/m, /certificates: \{.*/.exec(guide)?.[0] ?? "")
    const follow = async () => {
      for (const [command] of guide.matchAll(/(?<=^drydock ).*/gm)) await drydock(command)
    }
    report(`the takeover: ${describeVisits(await visitDuring([() => visit(0, "site.test")], follow))}`)
    for (const host of hosts) await visitEveryCaddy(host, "site.test")
    expect(pebble.issued()).toBe(3)
  })

  it("serves a second project with the same service names after one more line", async () => {
    addSite("blog.test", "blog")
    for (const host of hosts) addSite(spareName(host), "site")
    await deploy("blog")
    await deploy("edge")
    await settled()
    const ordered = () => eventually("each Caddy has ordered", () => pebble.issued() === 6, slowly)
    expect(await failuresDuring("the first visits", ordered)).toEqual([])
  })

  it("orders nothing for a name that is not listed", async () => {
    const before = pebble.orders()
    for (const host of hosts) await expect(visit(host, "unlisted.test")).rejects.toThrow("curl: (35)")
    expect(before).toBeGreaterThan(0)
    expect(pebble.orders()).toBe(before)
  })

  it("gives the app the visitor's address, and not one that the visitor claims", async () => {
    for (const page of await visitEveryCaddy(1, "site.test", "--header", "X-Forwarded-For: 192.0.2.1"))
      expect(page).toBe(`Hello, ${fleet.outside.address}\n`)
  })

  it("delivers a GET request only once if the app drops its connection", async () => {
    await expect(visitSite(fleet.outside, node(0).address, "blog.test", pebble, "-H", "Drop: 1")).rejects.toThrow("502")
    expect((await drydock("service logs --raw blog_app")).match(/dropped/g)).toHaveLength(1)
  })

  it("loses no request in a deploy of an app", async () => {
    replaceIn(path("site/app/server.mjs"), "Hello", "Hello again")
    expect(await failuresDuring("a deploy of an app", () => deploy("site").then(() => settled()))).toEqual([])
    expect(await visit(0, "site.test")).toContain("Hello again")
  })

  it("loses no request and no certificate in deploys of an invalid and a valid Caddyfile", async () => {
    const deployBoth = async () => {
      replaceIn(caddyfile(), "\t\ttls {", "\t\theadr Release two\n\t\ttls {")
      await expect(deploy("edge")).rejects.toThrow(/^exit code 4.*headr/s)
      replaceIn(caddyfile(), "headr", "header")
      await deploy("edge")
      await settled()
    }
    expect(await failuresDuring("deploys of the Caddyfile", deployBoth)).toEqual([])
    expect(await visit(0, "site.test", "--write-out", "%header{release}")).toMatch(/two$/)
    expect(pebble.issued()).toBe(6)
  })

  it("loses no request in a drain", async () => {
    expect(await failuresDuring("a drain", () => drydock(`node drain ${node(2).name}`))).toEqual([])
    expect(await healthy(2, "edge_caddy")).toEqual([])
  })

  it("loses no request when a node is replaced by one without certificates", async () => {
    const { name, address } = node(2)
    const replace = async () => {
      await drydock(`node demote ${name}`)
      await eventually("it has left", () => drydock("swarm leave", 2), slowly)
      await drydock(`node rm --force ${name}`)
      await eventually("its volume is deleted", () => engine(2).docker("volume", "rm", "site_certificates"), slowly)
      const token = (await drydock("swarm join-token --quiet manager")).trim()
      await drydock(`swarm join --advertise-addr ${address} --token ${token} ${node(0).address}:2377`, 2)
      await eventually("it has ordered", () => pebble.issued() === 8, slowly)
    }
    expect(await failuresDuring("a replaced node", replace, without(2))).toEqual([])
    await visitEveryCaddy(2, "site.test")
  })

  it("replaces a Caddy that accepts connections, but is silent", async () => {
    const [id = ""] = await healthy(1, "edge_caddy")
    const pid = Number(await engine(1).docker("inspect", "--format", "{{.State.Pid}}", id))
    expect(pid).toBeGreaterThan(1)
    const freeze = async () => {
      process.kill(pid, "SIGSTOP")
      await eventually("it is unhealthy", async () => !(await healthy(1, "edge_caddy")).includes(id), slowly)
      await settled()
    }
    expect(await failuresDuring("a frozen Caddy", freeze, hosts, "--max-time", "5")).not.toEqual([])
    for (const host of hosts) await visitEveryCaddy(host, "site.test")
  })

  it.each(hosts)("serves, and orders certificates beside the silent peer, when host %i dies", async (victim) => {
    const [others, survivor] = [without(victim), (victim + 1) % 3]
    const issued = pebble.issued()
    const role = (await fleet.cluster.leader()) === node(victim) ? "the leader" : "a follower"
    const what = `the death of ${role} with ${(await healthy(victim, "_app")).length} apps`
    const order = async () => {
      // The mesh avoids the dead host long before its Caddy leaves the peers' DNS name.
      const answers = () => visitEveryCaddy(survivor, "site.test", "--connect-timeout", "1")
      await eventually("the mesh avoids it", answers, slowly)
      await visitEveryCaddy(survivor, spareName(victim))
      await settled(others)
    }
    await failuresDuring(what, () => cutPower(fleet, victim).then(order), others, "--max-time", "5")

    const restore = () => restorePower(fleet, victim).then(() => settled())
    expect(await failuresDuring("its return", restore, others)).toEqual([])
    await eventually("it serves again", () => visitEveryCaddy(victim, "blog.test"), slowly)
    expect(pebble.issued()).toBe(issued + 2)
  })

  it("finishes uploads of a minute while the guide's redirect is deployed, which gets its certificates", async () => {
    writeFileSync(path("upload"), Buffer.alloc(6_000_000))
    appendFileSync(caddyfile(), /^import site www.example.com \S+ \{[^`]*/m.exec(guide)?.[0] ?? "")
    pebble.setRecord("example.com", node(0).address)
    const slow = ["--data-binary", `@${path("upload")}`, "--limit-rate", "100000", "--max-time", "200"]
    await Promise.all([visitEveryCaddy(0, "site.test", ...slow), deploy("edge")])
    await settled()

    const redirect = () => visitSite(fleet.outside, node(0).address, "example.com", pebble, "-w", "%{redirect_url}")
    for (const _ of hosts) expect(await redirect()).toBe("https://www.example.com/")
  })

  it("loses no request while every certificate is renewed twice, and the first ones expire", async () => {
    report(`so far, ${pebble.orders()} orders gave ${pebble.issued()} certificates`)
    pebble = shortLived
    writeFileSync(path("edge/.env"), `ACME_CA=${pebble.directory}\n`)
    // Caddy renews at once what expires within five of these intervals.
    replaceIn(caddyfile(), "{\n", "{\n\trenew_interval 1s\n")
    await deploy("edge")
    await settled()
    await visitEveryCaddy(0, spareName(0))
    const renewed = () => eventually("all are renewed", () => pebble.issued() >= 3 + 3 * 6, slowly)
    expect(await failuresDuring("renewals", renewed)).toEqual([])
    report(`${pebble.orders()} more orders gave ${pebble.issued()} certificates`)
  })

  it("serves a site whose certificates have expired while nobody visited it", async () => {
    await visitEveryCaddy(0, spareName(0))
  })
})
