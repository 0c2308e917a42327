import { describe, expect, it } from "vitest"
import { statementsOf } from "../../rehearsal/finding.ts"
import type { OpenOptions } from "../../rehearsal/open.ts"
import { diagnose, rehearse } from "../../rehearsal/rehearse.ts"
import { asText } from "../../rehearsal/report/document.ts"
import { scenariosDocument } from "../../rehearsal/report/scenarios.ts"
import { app, on, opened, optionsOf, small } from "./opened.ts"

describe("advice", () => {
  const web = 'image: nginx, ports: ["80:80"]'

  it.each([
    ["a folder that it can write to", app(`${web}, volumes: ["/srv/a:/a"]`)],
    ["one place on each node", app(`${web}, deploy: { placement: { max_replicas_per_node: 1 } }`)],
    ["a port of its host", app("image: nginx, ports: [{ target: 80, published: 80, mode: host }]")],
    ["its owner's word", app(web, "x-rehearsal: { stateful: [app] }")],
  ])("has no second task for a service with %s", async (_, text) => {
    const { findings } = await diagnose(optionsOf(text))
    const proposed = JSON.stringify(findings.map(({ proposal }) => proposal))
    expect(proposed).toContain("rollback")
    expect(proposed).not.toMatch(/start-first|replicas/)
  })

  it("writes a second replica of an unknown image only once its owner calls it stateless", async () => {
    const mended = async (rest: string) =>
      (await rehearse(optionsOf(app('image: a/b, ports: ["80:80"]', rest), { managers: 3, workers: 0 }))).mended.text
    expect(await mended("")).not.toMatch(/start-first|replicas/)
    expect(await mended("x-rehearsal: { stateless: [app] }")).toContain("replicas: 2")
  })

  it("replaces no task by itself that may then find another host's folder", async () => {
    const caveatWith = async (folder: string) => {
      const keys = `image: a/b, ports: [80], volumes: ["${folder}:/data"], deploy: { restart_policy: { condition: on-failure } }`
      const { findings } = await diagnose(optionsOf(app(keys)))
      return findings.filter(({ id }) => id === "ends-with-reboot").map(({ proposal }) => proposal?.caveat)
    }
    expect(await caveatWith("/srv/a")).toEqual([expect.stringContaining("only if all nodes share folder /srv/a")])
    expect(await caveatWith("$DIR")).toEqual([expect.stringContaining("only if all nodes share folder $DIR")])
    expect(await caveatWith("/mnt/disk2")).toEqual([
      expect.stringContaining("only if all nodes share folder /mnt/disk2"),
    ])
    expect(await caveatWith("/mnt/nfs/a")).toEqual([undefined])
  })

  it.each([
    [
      '"/srv/a:/a", "/srv/b.conf:/etc/b.conf"',
      "all nodes share folder /srv/a, and every node has the same /srv/b.conf",
    ],
    ['"data:/certs:ro"', "app can start with an empty volume data"],
    ['"/uploads"', "it may lose what it has in /uploads (an anonymous volume)"],
    ['"/app/node_modules", "cache:/a"', undefined],
  ])("names all that a new task with [%s] may lack", async (volumes, lacks) => {
    const keys = `image: a/b, ports: [80], volumes: [${volumes}], deploy: { restart_policy: { condition: on-failure } }`
    const { findings } = await diagnose(optionsOf(app(keys)))
    const caveats = findings.filter(({ id }) => id === "ends-with-reboot").map(({ proposal }) => proposal?.caveat)
    expect(caveats).toEqual([lacks && `this replaces its containers: only if ${lacks}`])
  })

  it.each(['ports: ["5433:5432"]', "ports: [80], environment: [DB=sqlite:///a.db]"])(
    "takes an unknown image with { %s } for a store",
    async (keys) => {
      const text = app(`image: a/b, ${keys}, deploy: { restart_policy: { condition: on-failure } }`)
      const { findings } = await diagnose(optionsOf(text))
      expect(findings.find(({ id }) => id === "ends-with-reboot")?.proposal?.caveat).toContain("may lose what it holds")
    },
  )

  it("says which changes to deploy first, when they replace a service and its caller", async () => {
    const keys = "image: a/b, ports: [80], deploy: { restart_policy: { condition: on-failure } }"
    const options = optionsOf(`services: { web: { ${keys}, depends_on: [api] }, api: { ${keys} } }`)
    expect(asText(scenariosDocument(await rehearse(options), options), "")).toContain("Deploy those of api first")
  })

  it("does not automatically replace the only task of an unknown image", async () => {
    const keys = "ports: [80], deploy: { restart_policy: { condition: on-failure } }"
    const text = `services: { wiki: { image: a/wiki, ${keys} }, api: { image: a/b, ${keys} } }`
    const { findings } = await diagnose(optionsOf(text))
    const told = findings
      .filter(({ id }) => id === "ends-with-reboot")
      .map((one) => [one.service, one.proposal?.caveat])
    expect(Object.fromEntries(told)).toEqual({ wiki: expect.stringContaining("outside volumes"), api: undefined })
  })

  it("binds no service to a node on which its new task would meet the old one", async () => {
    const deploy = "deploy: { update_config: { order: start-first }, restart_policy: { condition: on-failure } }"
    const { findings } = await rehearse(optionsOf(app(`image: a/b, ports: [80], volumes: ["data:/data"], ${deploy}`)))
    const proposalOf = (id: string) => findings.find((one) => one.id === id)?.proposal
    expect(proposalOf("loses-volume")?.edits.map(({ value }) => value)).toContain("stop-first")
    expect(proposalOf("ends-with-reboot")?.caveat).toContain("fix loses-volume and overlapping-writers first")
  })

  it.each([
    ["seed", "healthcheck: { test: probe }"],
    ["schema", "ports: [80], command: npm run migrate"],
  ])("restarts no job such as %s that has inherited { %s }", async (name, keys) => {
    const text = `services: { ${name}: { image: a/b, ${keys}, deploy: { restart_policy: { condition: on-failure } } } }`
    expect((await diagnose(optionsOf(text))).findings).toEqual([])
  })

  it.each([
    ['image: postgres:16, volumes: ["data:/var/lib/postgresql/data"]', "node.labels.db == true", undefined],
    [
      'image: postgres:16, volumes: ["data:/var/lib/postgresql/data"]',
      "node.labels.zone == eu",
      "an empty volume data",
    ],
    ['image: redis:7, volumes: ["data:/data"]', "node.hostname == elm", undefined],
    ['image: redis:7, volumes: ["data:/var/lib/redis"]', "node.hostname == elm", "outside volumes"],
    ["image: nginx, ports: [{ target: 80, published: 80, mode: host }]", "node.role == worker", "its clients find it"],
  ])("of { %s } with %s asks: %s", async (keys, constraint, asked) => {
    const deploy = `deploy: { placement: { constraints: [${constraint}] }, restart_policy: { condition: on-failure } }`
    const { findings } = await diagnose(optionsOf(app(`${keys}, ${deploy}`)))
    const caveats = findings.filter(({ id }) => id === "ends-with-reboot").map(({ proposal }) => proposal?.caveat)
    expect(caveats).toEqual([asked && expect.stringContaining(asked)])
  })

  it("has no caveat about other nodes in a cluster of one node", async () => {
    const text = app(`${web}, volumes: ["/srv/site:/site:ro"]`)
    const { findings } = await diagnose(optionsOf(text, { managers: 1, workers: 0 }))
    const proposal = findings.find(({ id }) => id === "fails-in-updates")?.proposal
    expect(proposal).toEqual({ edits: [expect.objectContaining({ value: "start-first" })] })
  })

  it.each([
    ["", ["a b c", "a b c"]],
    [on("node.hostname == elm"), []],
  ])("binds services that share volumes to one node, unless one has its own place { %s }", async (keys, bound) => {
    const text = `services:
  a: { image: a/a, volumes: ["one:/x"] }
  b: { image: a/b, volumes: ["one:/x:ro", "two:/y"] }
  c: { image: a/c, volumes: ["two:/y:ro"], ${keys} }
volumes: { one: {}, two: {} }`
    const { findings } = await diagnose(optionsOf(text))
    const proposals = findings.flatMap(({ id, proposal }) => (id === "loses-volume" && proposal) || [])
    expect(proposals.map(({ edits }) => edits.map(({ path }) => path[1]).join(" "))).toEqual(bound)
    expect(proposals.filter(({ nodeLabel }) => nodeLabel?.label !== "a-data")).toEqual([])
  })

  it("leaves the rollback of an application that converts its data to its owner", async () => {
    const keys = `image: gitlab/gitlab-ce, volumes: ["data:/var/opt/gitlab"], ${on("node.hostname == elm")}`
    const { findings, mended } = await rehearse(optionsOf(app(keys)))
    expect(findings.find(({ id }) => id === "bad-release-stays")?.proposal?.caveat).toContain(
      "before each upgrade of app",
    )
    expect(mended.text).not.toContain("rollback")
  })

  it("adds a rollback automatically only for a service that is known to be long-running", async () => {
    const { findings } = await diagnose(optionsOf("services: { submitter: { image: a/b }, worker: { image: a/b } }"))
    const rollbacks = findings.filter(({ id }) => id === "bad-release-stays")
    expect(Object.fromEntries(rollbacks.map(({ service, proposal }) => [service, proposal?.caveat]))).toEqual({
      submitter: "only if it is meant to run all the time",
      worker: undefined,
    })
  })

  it.each([
    ["frontend", 'command: "cp -r /app/build/. /static/"', false],
    ["frontend", "init: true", false],
    ["worker", 'command: "python import.py", deploy: { replicas: 2 }', false],
    ["watcher", 'command: "rsync -a /srv/start/ /static/"', false],
    ["frontend", 'ports: ["8080:80"]', true],
  ])(
    "writes a restart policy for %s with { %s } only if the file shows that it keeps running: %s",
    async (name, keys, writes) => {
      const text = `services: { ${name}: { image: example/${name}, ${keys} } }`
      const { mended } = await rehearse(optionsOf(text, { as: "compose" }, "compose.yaml"))
      expect(mended.text.includes("unless-stopped")).toBe(writes)
    },
  )

  it("binds a service whose number of replicas is unknown only if that is one", async () => {
    const { findings } = await diagnose(
      optionsOf(app('image: a/b, volumes: ["data:/data"], deploy: { replicas: $COUNT }')),
    )
    expect(findings.find(({ id }) => id === "loses-volume")?.proposal?.caveat).toContain("only if app has one replica")
  })

  const reserving = "deploy: { resources: { reservations: { memory: 1G } } }"

  it.each([
    ["", false],
    [reserving, true],
  ])("asks for capacity on the one node when services that share a volume have { %s }: %s", async (keys, isAsked) => {
    const text = `services:
  a: { image: a/a, volumes: ["one:/x"] }
  b: { image: a/b, volumes: ["one:/x:ro"], ${keys} }
volumes: { one: {} }`
    const { findings } = await diagnose(optionsOf(text))
    const caveat = findings.find(({ id }) => id === "loses-volume")?.proposal?.caveat
    expect(caveat?.includes("capacity for the reservations of all")).toBe(isAsked)
  })

  it.each([
    ["", false],
    [reserving, true],
    ["deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } }", true],
  ])(
    "has a caveat about capacity on the managers when a service that must run there has { %s }: %s",
    async (keys, isAsked) => {
      const socket = 'volumes: ["/var/run/docker.sock:/var/run/docker.sock"]'
      const { findings } = await diagnose(optionsOf(app(`image: crazymax/swarm-cronjob, ${socket}, ${keys}`)))
      const caveats = findings.filter(({ id }) => id === "needs-manager").map(({ proposal }) => proposal?.caveat ?? "")
      expect(caveats.map((caveat) => caveat.includes("your managers have capacity"))).toEqual([isAsked])
    },
  )

  it("replaces no queue by itself that has no volume, unless its owner calls it stateless", async () => {
    const mended = async (rest: string) =>
      (await rehearse(optionsOf(app("image: redis, ports: [6379]", rest)))).mended.text
    expect(await mended("")).not.toContain("healthcheck")
    expect(await mended("x-rehearsal: { stateless: [app] }")).toContain("healthcheck")
  })

  it("has no rollback and no endless restarts for what may be a job", async () => {
    const keys = "image: a/b, deploy: { restart_policy: { condition: on-failure } }"
    const { findings } = await diagnose(optionsOf(`services: { report: { ${keys} }, worker: { ${keys} } }`))
    expect(
      findings.filter(({ level, proposal }) => level === "problem" || proposal).map(({ service }) => service),
    ).toEqual(["worker", "worker"])
  })

  it("lets no task start first on a node that may lack its files", async () => {
    const { mended } = await rehearse(optionsOf(app(`${web}, volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]`)))
    expect(mended.text).toContain("rollback")
    expect(mended.text).not.toContain("start-first")
  })

  it("does not pin a database to a node for a volume that is not at its data path", async () => {
    const { findings } = await diagnose(optionsOf(app('image: "mongo:7", volumes: ["data:/bitnami/mongodb"]')))
    expect(findings.map(({ id }) => id).filter((id) => id.includes("volume"))).toEqual(["has-no-volume"])
  })

  it("proposes no second replica for a service whose short outage affects no user", async () => {
    const { findings } = await diagnose(
      optionsOf("services: { order-consumer: { image: a/b, ports: [80] } }", { managers: 3, workers: 0 }),
    )
    expect(findings.filter(({ level, proposal }) => level === "problem" || proposal).map(({ id }) => id)).toEqual([
      "bad-release-stays",
    ])
  })

  it("binds a database to its node when its volume is a folder of the host, whatever its image is called", async () => {
    const text = `services: { app: { image: ours, volumes: ["db:/var/lib/mysql"] } }
volumes: { db: { driver_opts: { type: none, o: bind, device: /srv/db } } }`
    expect((await diagnose(optionsOf(text))).findings).toContainEqual(
      expect.objectContaining({ id: "loses-volume", facts: "db" }),
    )
  })

  it("names the node of the real swarm that has the data, and replaces no task before it is labelled", async () => {
    const text = app('image: "postgres:16", ports: ["5432:5432"], volumes: ["data:/var/lib/postgresql/data"]')
    const nodes = ["ash", "elm", "oak"].map((name) => ({ name, role: "manager" as const }))
    const like = { nodes, networks: [], secrets: [], configs: [], services: opened(text).stack.specs.services }
    for (const node of ["ash", "oak"]) {
      const { mended } = await rehearse(optionsOf(text, { like: { ...like, places: { stack_app: [node] } } }))
      expect(mended.labels).toEqual([{ node, label: "app-data" }])
      expect(mended.text).not.toMatch(/constraints|healthcheck/)
    }
  })

  it("warns of an update that hangs on a smaller cluster, unless the cluster is known", async () => {
    const text = app(
      "image: a/b, deploy: { replicas: 2, placement: { max_replicas_per_node: 1 }, update_config: { order: start-first } }",
    )
    const told = async (options: OpenOptions) =>
      statementsOf((await diagnose(optionsOf(text, options))).findings)
        .map((one) => one.text)
        .join()
    expect(await told({})).toContain("waits forever on a cluster of 1 manager and 1 worker")
    expect(await told(small)).not.toContain("waits forever")
  })
})
