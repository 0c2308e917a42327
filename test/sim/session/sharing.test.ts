import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { file } from "../../../core/files/entry.ts"
import type { GoType } from "../../../core/go/json/types.ts"
import { defaultClusterSpec } from "../../../core/model/cluster.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { encodeAuth } from "../../../core/registry-auth.ts"
import { pack } from "../../../core/tar/tar.ts"
import { readCreateBody } from "../../../sim/docker/api/create-body.ts"
import { Cluster } from "../../../sim/index.ts"
import { checkedRun } from "../../../sim/session/check-run.ts"
import { digestOf } from "../../../sim/session/digest.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { Replay } from "../../../sim/session/replay.ts"
import type { Run } from "../../../sim/session/run.ts"
import { Session } from "../../../sim/session/session.ts"
import { Cleaner } from "../../../sim/session/sharing/cleaner.ts"
import { engineRequests, inputs, requests } from "../../../sim/session/sharing/decisions.ts"
import type { Decision } from "../../../sim/session/sharing/fields.ts"
import { type Sharing, sharedRun } from "../../../sim/session/sharing/share.ts"
import { Texts } from "../../../sim/session/sharing/texts.ts"
import type { Input } from "../../../sim/world/input.ts"
import { defaultStart } from "../../../sim/world/world.ts"
import { randomRuns } from "../../support/runs.ts"

const base64 = (text: string): string => Buffer.from(text).toString("base64")
const archiveOf = (path: string, text: string): string => pack([[path, file(text)]]).toString("base64")

/** A value as JSON, followed by what its strings hold in base64. */
function readable(value: unknown): string {
  const json = JSON.stringify(value) ?? ""
  const bytes = Array.from(json.matchAll(/"([\w+/=-]{8,})"/g), ([, text = ""]) =>
    Buffer.from(text, "base64").toString(),
  )
  return [json, ...bytes].join("\n")
}

/** A made-up text of several parts. Each starts with a capital letter and "qz", so that no random ID contains it. */
const madeUp = fc
  .array(fc.tuple(fc.stringMatching(/^[A-Z]qz[a-zA-Z]{2,5}\d{0,4}$/), fc.constantFrom(..."_-.:/@= '\"$")), {
    minLength: 1,
    maxLength: 3,
  })
  .map((parts) => ({ text: parts.flat().join("").slice(0, -1), parts: parts.map(([part]) => part) }))

/** A user's run, which a test makes step by step. */
class Sender extends LiveSession {
  constructor(managers = 1, workers = 1, seed = "share") {
    super({ seed, managers, workers, start: defaultStart })
    this.converge()
  }

  create(Name: string, ContainerSpec: ContainerSpec, more: Partial<ServiceSpec> = {}): void {
    this.request({ op: "service.create", spec: { Name, TaskTemplate: { ContainerSpec }, ...more } })
  }

  /** As `docker service update` does it, with the service's ID and its whole spec. */
  change(name: string, change: (spec: ServiceSpec) => ServiceSpec, versionsBack = 0): void {
    const { ID, Version, Spec } = this.request({ op: "service.inspect", name, insertDefaults: false })
    this.ask({
      op: "service.update",
      name: ID,
      version: Version.Index - versionsBack,
      spec: change(Spec),
      rollback: false,
    })
  }

  setAvailability(name: string, Availability: "active" | "drain"): void {
    const { ID, Version, Spec } = this.request({ op: "node.inspect", name })
    this.ask({ op: "node.update", name: ID, version: Version.Index, spec: { ...Spec, Availability } })
  }

  /** Creates a secret or a config, and returns the fields by which a container mounts it. */
  mount(kind: "secret" | "config", Name: string, text: string, path = Name): ContainerSpec {
    const { ID } = this.request({ op: `${kind}.create`, spec: { Name, Data: base64(text) } })
    const File = { Name: path, UID: "1000", GID: "0", Mode: 0o444 }
    return kind === "secret"
      ? { Secrets: [{ SecretID: ID, SecretName: Name, File }] }
      : { Configs: [{ ConfigID: ID, ConfigName: Name, File }] }
  }

  /** Starts a standalone container on worker1, and returns its ID. */
  runContainer(
    name: string,
    body: Readonly<Record<string, unknown>>,
    files: Readonly<Record<string, string>> = {},
  ): string {
    const containerId = Buffer.from(name.padEnd(32, "_")).toString("hex")
    for (const request of [
      { op: "pull", image: String(body.Image) },
      { op: "create", containerId, ...readCreateBody(name, body, []), files },
      { op: "start", containerId },
    ] as const) {
      this.apply({ type: "engine", host: "worker1", request })
      this.run(100)
    }
    return containerId
  }

  get soFar(): Run {
    return { options: this.options, entries: this.log.entries, end: { ...this.moment, digest: digestOf(this) } }
  }
}

/** Shares a run, and opens it as its recipient does. */
function opened(run: Run, sharing?: Sharing): { readonly link: Run; readonly cluster: Session } {
  const link = checkedRun(JSON.parse(JSON.stringify({ program: "0.16.0", ...sharedRun(run, sharing) })))
  if (typeof link === "string") throw new Error(link)
  const cluster = new Session(link.options)
  new Replay(cluster, link.entries).advance(link.end ?? { at: 0 })
  expect(digestOf(cluster)).toBe(link.end?.digest)
  return { link, cluster }
}

const withContainer = (spec: ServiceSpec, more: ContainerSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...more } },
})
const scaled = (Replicas: number) => (spec: ServiceSpec) => ({ ...spec, Mode: { Replicated: { Replicas } } })
const nginxConfig = "events {}\nhttp { server { listen 8080; } }\n"

describe("a made-up text never reaches a link, in whole or in part", () => {
  /** The strings that a link is meant to keep, by their last one or two fields. This list is independent of the source's. */
  const listed =
    /(^|\.)(host|a|b|Name|name|[Ii]mage|Set|Secret|Skipped|Retired|ExternalNetworks|localNetworks|names|[Aa]liases|Driver|references?|Reference|message|Mountpoint|Created(At)?|Id|execId|create\.containerId|networks\.id|\w+Addrs?|address(es)?|defaultAddrPool|Subnet|IPRange|Gateway|NetworkMode|PortBindings|ExposedPorts|IPAMConfig|size|settings\.RestartPolicy|HostConfig\.RestartPolicy|(ConfigFrom|Resources|Placement)(\..*)?|node\.update\.spec\.Labels)$/
  const unlisted = /(File|Ulimits|Ports|ports)\.Name$/

  /** A value for a decision, with the text in each string and key that is not listed. */
  function planted(decision: Decision, path: string, text: string): unknown {
    const own = listed.test(path) && !unlisted.test(path) ? "kept" : text
    if (typeof decision === "object" && "shape" in decision) {
      const { shape } = decision as GoType<unknown>
      if (shape.of === "struct") return plantedIn(shape.members, path, text)
      if (shape.of === "list") return [planted(shape.item, path, text)]
      if (shape.of === "texts") return { [own]: own, [`${own}2`]: "" }
      if (/\.(Data|Profile)$/.test(path)) return base64(text)
      if (path.endsWith(".RegistryAuth")) return encodeAuth({ username: text, password: text, serveraddress: text })
      return shape.of === "number" || shape.of === "bool" ? 1 : path.endsWith(".Env") ? `A=${text}` : own
    }
    if (typeof decision === "object")
      return { ...plantedIn(decision, path, text), ...(!("*" in decision) && { Other: text }) }
    if (decision === "plain" || decision === "unshared" || /request$/i.test(decision)) return undefined
    const forms: Readonly<Record<string, unknown>> = {
      variable: [`A=${text}`, text.replaceAll("=", "")],
      command: ["CMD", text],
      labels: {
        [text]: "",
        a: text,
        [`drydock.volume./${text}`]: text,
        "drydock.hooks": text,
        "drydock.run-once": text,
      },
      archive: [archiveOf("a", text), archiveOf(text, ""), { [text]: archiveOf("a", text) }],
      secret: base64(text),
      config: base64(text),
      login: encodeAuth({ username: text, password: text }),
      lookup: { [text]: [text] },
    }
    return forms[decision] ?? own
  }

  const plantedIn = (fields: Readonly<Record<string, Decision>>, path: string, text: string): object =>
    Object.fromEntries(Object.entries(fields).map(([field, one]) => [field, planted(one, `${path}.${field}`, text)]))

  it("from any unlisted field of any input", () => {
    const tables = { input: inputs, request: requests, engineRequest: engineRequests }
    fc.assert(
      fc.property(madeUp, ({ text, parts }) => {
        for (const kind of ["input", "request", "engineRequest"] as const)
          for (const [name, fields] of Object.entries(tables[kind])) {
            const value = { ...plantedIn(fields, name, text), [kind === "input" ? "type" : "op"]: name }
            const cleaned = readable(new Cleaner(new Texts({})).member(value, kind))
            for (const part of parts) expect(cleaned, name).not.toContain(part)
          }
      }),
      { numRuns: randomRuns(50) },
    )
  })

  it("from a stack, a container or a line of the terminal, and the link's run is the same", () => {
    fc.assert(
      fc.property(madeUp, ({ text, parts }) => {
        const own = text.replaceAll("$", "$$$$")
        const db = {
          image: "redis",
          hostname: parts[0],
          working_dir: `/${parts[0]}`,
          command: ["redis-server", "--requirepass", own],
          environment: { DSN: `blog:${own}@tcp(db:3306)/blog` },
          labels: { [`a${own}`]: own, "drydock.hooks": JSON.stringify({ PostStart: [{ Cmd: ["true", own] }] }) },
          healthcheck: { test: ["CMD", "true", `-p${own}`], interval: "2s" },
          extra_hosts: [`${parts[0]}:10.0.0.9`],
          logging: { driver: "json-file", options: { tag: parts[0] } },
          volumes: [`data:/${parts[0]}`, `/srv/${parts[0]}:/conf:ro`],
          deploy: { labels: { owner: own, [`drydock.volume./${parts[0]}`]: "follow" } },
        }
        const volumes = { data: { driver_opts: { type: "cifs", o: `password=${own}`, device: "//nas/data" } } }
        const sender = new Sender()
        const observeInput = (input: Input) => input.type === "request" && sender.apply(input)
        new Cluster({ seed: 1, managers: 1, workers: 0, observeInput }).deploy(
          { text: JSON.stringify({ services: { db }, volumes }) },
          "shop",
        )
        const at = sender.now
        const body = { Image: "busybox", Cmd: ["sh"], Env: [`A=${text}`], OpenStdin: true, Labels: { [text]: text } }
        const id = sender.runContainer(
          "one",
          { ...body, HostConfig: { Binds: [`/${parts[0]}:/in`] } },
          { [`/${parts[0]}`]: archiveOf(parts[0] ?? "", text) },
        )
        for (const data of `: ${parts.join(" ")}\n`)
          sender.apply({ type: "engine", host: "worker1", request: { op: "input", id, data } })
        sender.ask({ op: "service.inspect", name: text, insertDefaults: false })
        sender.run(10_000)

        const acts = [{ at, line: `docker run -i -e A=${text} busybox`, deployed: { texts: [text], env: { A: text } } }]
        const { link, cluster } = opened({ ...sender.soFar, acts, files: { "a.txt": text } })
        for (const part of parts) expect(readable(link)).not.toContain(part)
        expect(link.entries.flatMap(({ input }) => Object(input).request?.data ?? []).join("")).toBe("")
        expect(link.acts?.map(({ line }) => line)).toContain("# create container one on worker1")
        expect(link.warnings?.slice(0, -1)).toEqual(["Not repeated: type into one on worker1."])
        expect(cluster.running("shop_db")).toHaveLength(1)
      }),
      { numRuns: randomRuns(15) },
    )
  })
})

describe("a link", () => {
  it("keeps the shape of a service, and what the page ships", () => {
    const spec: ServiceSpec = {
      Name: "shop_db",
      Labels: { "com.docker.stack.namespace": "shop", "drydock.volume": "stay" },
      TaskTemplate: {
        ContainerSpec: {
          Image: "postgres:15.4",
          Args: ["cat", "/list"],
          Env: ["POSTGRES_USER=postgres"],
          Mounts: [{ Type: "volume", Source: "shop_data", Target: "/data" }],
        },
        Resources: { Limits: { MemoryBytes: 2 ** 28 } },
        Placement: { Constraints: ["node.labels.zone == eu-west-1"] },
        RestartPolicy: { Condition: "on-failure" },
      },
      Mode: { Replicated: { Replicas: 2 } },
      UpdateConfig: { Parallelism: 2, Order: "stop-first" },
      EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 5432, PublishedPort: 5432 }] },
    }
    const sender = new Sender()
    sender.request({ op: "service.create", spec })
    const shipped = new Set(["cat /list", "POSTGRES_USER=postgres", "/data", "docker node ls"])
    const acts = [{ at: 0, line: "docker node ls" }]
    const { link } = opened({ ...sender.soFar, acts }, { shipped })
    expect(link).toMatchObject({ entries: sender.log.entries, acts })
  })

  it("does not take the last line of a key in an env file for the name of a variable", () => {
    const sender = new Sender()
    sender.create("web", { Image: "nginx", Env: ["MIIEtiger==", "MIIElion="] })
    expect(readable(opened(sender.soFar).link)).not.toContain("MIIE")
  })

  it("gives equal values one marker, so that tasks are replaced exactly when they were", () => {
    const sender = new Sender()
    sender.create("web", { Image: "nginx", Env: ["A=tiger", "B=tiger", "C=lion"], Hosts: ["10.0.0.1 one"] })
    const changes = [scaled(2), { Env: ["A=zebra"] }, { Hosts: ["10.0.0.2 two"] }, { Hosts: ["10.0.0.2 two"] }]
    for (const change of changes) {
      sender.run(20_000)
      sender.change("web", typeof change === "function" ? change : (spec) => withContainer(spec, change))
    }
    sender.run(20_000)
    const { link, cluster } = opened(sender.soFar)
    expect(readable(link)).toContain('["A=hidden-1","B=hidden-1","C=hidden-2"]')
    expect([sender.tasks("web").length, cluster.tasks("web").length, link.warnings]).toEqual([6, 6, undefined])
  })

  it("runs what has lost something as a placeholder, and what has ended ends again", () => {
    const sender = new Sender()
    const Healthcheck = { Test: ["CMD-SHELL", "redis-cli -a Redis_Pass_2025 ping | grep PONG"], Interval: 2e9 }
    sender.create("cache", { Image: "redis", Args: ["--requirepass", "Redis_Pass_2025"], Healthcheck })
    sender.create("db", { Image: "postgres:15", Env: ["POSTGRES_HOST_AUTH_METHOD=trust"] })
    sender.create("web", { Image: "nginx", ...sender.mount("config", "own", nginxConfig, "/etc/nginx/nginx.conf") })
    sender.create("loop", { Image: "busybox", Args: ["sh", "-c", "while sleep 5; do :; done"], User: "nobody" })
    sender.create("job", { Image: "busybox", Args: ["echo", "tiger"] }, { Mode: { ReplicatedJob: {} } })
    sender.runContainer("short", { Image: "busybox", Cmd: ["sh", "-c", "sleep 2; exit 3"] })
    sender.runContainer("long", { Image: "busybox", Cmd: ["sleep", "1d"] })
    sender.run(30_000)
    const { link, cluster } = opened(sender.soFar)
    expect(link.warnings).toBeUndefined()
    expect(["cache", "db", "web", "loop"].map((name) => cluster.running(name).length)).toEqual([1, 1, 1, 1])
    expect(cluster.tasks("job").map(({ Status }) => Status.State)).toEqual(["complete"])
    const own = cluster.world
      .host("worker1")
      ?.engine.containers()
      .filter(({ Settings }) => Settings)
    expect(own?.map(({ State }) => [State.Status, State.ExitCode])).toEqual([
      ["exited", 3],
      ["running", 0],
    ])
  })

  it("has placeholders for the swarm's own join token and unlock key, also with the sender's values", () => {
    const sender = new Sender(1, 0)
    const token = sender.token("worker")
    sender.apply({ type: "create", host: "spare", size: {} })
    const addresses = { listenAddr: "0.0.0.0:2377", advertiseAddr: "", remoteAddrs: ["manager1:2377"] }
    const at = sender.now
    sender.apply({ type: "join", host: "spare", request: { ...addresses, token, availability: "active" } })
    sender.create("web", { Image: "nginx", Env: ["A=b"] })
    sender.run(5_000)
    const spec = { ...defaultClusterSpec, EncryptionConfig: { AutoLockManagers: true } }
    const rotate = { rotateWorkerToken: false, rotateManagerToken: false, rotateUnlockKey: false }
    sender.apply({
      type: "update",
      host: "manager1",
      update: { version: sender.swarm?.Version.Index ?? 0, spec, ...rotate },
    })
    sender.run(5_000)
    const key = sender.swarm?.UnlockKey ?? ""
    sender.apply({ type: "crash", host: "manager1" })
    sender.apply({ type: "start", host: "manager1" })
    sender.run(1_000)
    sender.apply({ type: "unlock", host: "manager1", key })
    sender.run(30_000)
    for (const includesValues of [false, true]) {
      const run = {
        ...sender.soFar,
        acts: [{ at, line: `docker swarm join --token ${token} manager1` }],
        files: { key },
      }
      const { link, cluster } = opened(run, { includesValues })
      expect(readable(link)).not.toMatch(/SWM(TKN|KEY)-1/)
      expect([cluster.nodes().length, cluster.swarm?.UnlockKey?.slice(0, 6), link.warnings]).toEqual([
        2,
        "SWMKEY",
        undefined,
      ])
    }
  })
})

describe("a link with the sender's values", () => {
  it("has commands, variables, configs and files, and runs the real programs", () => {
    const sender = new Sender()
    const spec = {
      Image: "nginx",
      Env: ["MODE=tiger"],
      ...sender.mount("config", "own", nginxConfig, "/etc/nginx/nginx.conf"),
    }
    sender.create("web", spec)
    sender.create("broken", { Image: "busybox", Args: ["sh", "-c", "exit 3"] })
    sender.run(20_000)
    const more = { acts: [{ at: 0, line: "docker service create -e MODE=tiger nginx" }], files: { "a/b.yml": "lion" } }
    const { link } = opened({ ...sender.soFar, ...more }, { includesValues: true })
    expect(link).toEqual({ ...sender.soFar, ...more })
  })

  it("has no secret and no login, wherever else their contents are", () => {
    fc.assert(
      fc.property(madeUp, madeUp, (secret, login) => {
        const sender = new Sender()
        const auth = encodeAuth({ username: "me", password: login.text })
        const Args = ["sh", "-c", `grep -q qz /run/secrets/key && sleep 1d`]
        sender.create("picky", { Image: "busybox", Args, ...sender.mount("secret", "key", `${secret.text}\n`) })
        const config = sender.mount("config", "own", `password: ${secret.text}`)
        const Env = [`URL=db://me:${encodeURIComponent(secret.text)}@db`, `LOGIN=${login.text}`, "MODE=tiger"]
        sender.create("web", { Image: "nginx", Env, ...config, PullOptions: { RegistryAuth: auth } })
        sender.runContainer(
          "one",
          { Image: "nginx", HostConfig: { Binds: ["/app:/app"] } },
          { "/app": archiveOf("app/key.txt", secret.text) },
        )
        sender.run(15_000)
        const acts = [{ at: 0, line: `docker run -e 'A=${secret.text.replaceAll("'", "'\\''")}' nginx` }]
        const files = { "key.txt": secret.text, "login.json": JSON.stringify([login.text]), "notes.txt": "lion" }
        const { link } = opened({ ...sender.soFar, acts, files }, { includesValues: true })
        for (const part of [...secret.parts, ...login.parts]) expect(readable(link)).not.toContain(part)
        expect(readable(link)).toContain("MODE=tiger")
        expect([link.files, link.warnings]).toEqual([{ "notes.txt": "lion" }, undefined])
      }),
      { numRuns: randomRuns(15) },
    )
  })
})

describe("the actions of a link", () => {
  const step = fc.oneof(
    fc.record({ scale: fc.constantFrom("web", "other"), to: fc.integer({ min: 0, max: 4 }) }),
    fc.record({ update: fc.constantFrom("web", "other"), image: fc.constantFrom("nginx:1.27", "nginx:1.28") }),
    fc.record({
      node: fc.constantFrom("worker1", "worker2", "manager2"),
      availability: fc.constantFrom("drain", "active"),
    }),
    fc.constantFrom("crash the leader", "stale update", "replace other", "rejoin worker2"),
  )

  const shapeOf = (cluster: Session): unknown => ({
    nodes: cluster
      .nodes()
      .map(({ Description, Spec }) => `${Description.Hostname} ${Spec.Availability}`)
      .sort(),
    services: Array.from(cluster.world.bestStore()?.all("services") ?? [], ({ Spec }) =>
      [Spec.Name, Spec.Mode?.Replicated?.Replicas, Spec.TaskTemplate.ContainerSpec?.Image].join(" "),
    ).sort(),
  })

  it("are all repeated, although a service that crashed in the original run changes every version and ID", () => {
    fc.assert(
      fc.property(
        fc.nat(1_000),
        fc.array(fc.tuple(step, fc.nat(8_000)), { minLength: 3, maxLength: 7 }),
        (seed, steps) => {
          const sender = new Sender(3, 2, String(seed))
          sender.create("broken", { Image: "busybox", Args: ["sh", "-c", "exit 3"] })
          sender.run(12_000)
          sender.create("web", {
            Image: "nginx",
            ...sender.mount("config", "own", nginxConfig, "/etc/nginx/nginx.conf"),
          })
          sender.create("other", { Image: "nginx" })
          for (const [one, pause_ms] of steps) {
            sender.run(pause_ms)
            if (one === "stale update") sender.change("other", scaled(9), 1)
            else if (one === "replace other") {
              sender.request({
                op: "service.remove",
                name: sender.request({ op: "service.inspect", name: "other", insertDefaults: false }).ID.slice(0, 12),
              })
              sender.create("other", { Image: "nginx" })
            } else if (one === "rejoin worker2") {
              const token = sender.token("worker")
              const { ID } = sender.request({ op: "node.inspect", name: "worker2" })
              sender.apply({ type: "leave", host: "worker2", force: false })
              sender.run(3_000)
              sender.request({ op: "node.remove", name: ID, force: true })
              const request = { listenAddr: "0.0.0.0:2377", advertiseAddr: "", remoteAddrs: ["manager1"], token }
              sender.apply({ type: "join", host: "worker2", request: { ...request, availability: "active" } })
              sender.run(5_000)
            } else if (one === "crash the leader") {
              const host = sender.leader() ?? ""
              sender.apply({ type: "crash", host })
              sender.run(5_000)
              sender.apply({ type: "start", host })
              sender.run(5_000)
            } else if ("scale" in one) sender.change(one.scale, scaled(one.to))
            else if ("update" in one) sender.change(one.update, (spec) => withContainer(spec, { Image: one.image }))
            else sender.setAvailability(one.node, one.availability)
          }
          sender.run(10_000)
          const { link, cluster } = opened(sender.soFar)
          expect(shapeOf(cluster)).toEqual(shapeOf(sender))
          expect(link.warnings).toEqual([
            "The service broken does not work in the original run, but works in the link.",
            'A link that is made with "Include my values" may come closer.',
          ])
        },
      ),
      { numRuns: randomRuns(50) },
    )
  })

  it("reach the same replica's container, wherever it runs, or are reported", () => {
    const sender = new Sender(1, 2)
    sender.create("broken", { Image: "busybox", Args: ["sh", "-c", "exit 3"] })
    sender.run(12_000)
    sender.create("web", { Image: "nginx" })
    sender.run(5_000)
    const containerOf = (service: string) => {
      const task = sender.tasks(service).findLast(({ Status }) => Status.ContainerStatus?.ContainerID)
      return {
        host: sender.world.host(task?.NodeID ?? "")?.name ?? "",
        containerId: task?.Status.ContainerStatus?.ContainerID ?? "",
      }
    }
    const { host, containerId } = containerOf("web")
    sender.apply({ type: "engine", host, request: { op: "exec", containerId, execId: "e", argv: ["touch", "tiger"] } })
    sender.apply({ type: "engine", host, request: { op: "kill", containerId, signal: "KILL" } })
    sender.apply({ type: "attach", host: "worker1", attachments: [] })
    sender.run(10_000)
    const { link, cluster } = opened(sender.soFar)
    expect(
      cluster
        .tasks("web")
        .map(({ Status }) => Status.State)
        .sort(),
    ).toEqual(["failed", "running"])
    expect(link.warnings?.filter((line) => line.startsWith("Not repeated"))).toEqual([
      expect.stringMatching(/^Not repeated: exec web\.1\.\w+ on \w+\.$/),
      "Not repeated: attach on worker1.",
    ])
  })

  it("that end differently are named, with the image that each run has", () => {
    const sender = new Sender()
    sender.create("web", { Image: "nginx:1.27" }, { UpdateConfig: { Parallelism: 1, FailureAction: "rollback" } })
    sender.run(5_000)
    sender.change("web", (spec) => withContainer(spec, { Image: "nginx:1.28", Command: ["sh", "-c", "exit 1"] }))
    sender.run(30_000)
    expect(opened(sender.soFar).link.warnings?.[0]).toBe(
      "The service web has the image nginx:1.27 in the original run, but has the image nginx:1.28 in the link.",
    )
    expect(opened(sender.soFar, { includesValues: true }).link.warnings).toBeUndefined()
  })
})
