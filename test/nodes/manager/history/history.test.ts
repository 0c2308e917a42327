import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { limits } from "../../../../core/limits.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"
import { ClusterStore } from "../../../../core/store/store.ts"
import { complete } from "../../../../core/work.ts"
import { shownChanges } from "../../../../nodes/manager/history/changes.ts"
import { HistoryRecorder } from "../../../../nodes/manager/history/recorder.ts"
import { deployed, history, setContainer } from "./helper.ts"

const web = `web: { image: "nginx:1.20" }`

describe("the history", () => {
  it("lists deploys with their senders and changes, elections and node events, in order", () => {
    const cluster = deployed(web)
    const since = cluster.now
    const { ID, Version, Spec } = cluster.service("s_web")
    const by = { Via: "manager2", Name: "alice", Address: "192.0.2.7" }
    const spec = { ...Spec, Mode: { Replicated: { Replicas: 2 } } }
    cluster.request({ op: "service.update", name: ID, version: Version.Index, spec, rollback: false, by })
    cluster.pause("worker2")
    const leader = cluster.leader() ?? ""
    cluster.transferLeadership()
    cluster.run("5s")
    expect(history(cluster).slice(-3)).toEqual([
      "s_web was scaled to 2 replicas (revision 2) by alice from 192.0.2.7 via manager2",
      "worker2 was paused",
      expect.stringMatching(`^${cluster.leader()} was elected leader after ${leader} \\(term \\d+\\)$`),
    ])
    const { Events, Omitted } = cluster.request({ op: "history", since, limit: 3 })
    expect(Omitted).toBe(0)
    expect(Events[0]?.Changes).toEqual([{ Path: "Mode.Replicated.Replicas", Before: 1, After: 2 }])
  })

  it("keeps a service's deploys and the other services' events through a crash loop", () => {
    const loop = `loop: { image: busybox, command: "false", deploy: { replicas: 5, restart_policy: { delay: 1s } } }`
    const cluster = deployed(`${web}, ${loop}`, { converge: false })
    cluster.run("90s")
    const records = [...(cluster.world.bestStore()?.all("history") ?? [])]
    expect(records.filter(({ Event }) => Event.Kind === "task")).toHaveLength(limits.historyEventsPerGroup)
    expect(history(cluster).filter((line) => line.includes("was created with"))).toHaveLength(2)
  })

  it("drops its oldest events at its limit, and numbers on under the next leader", () => {
    const store = ClusterStore.decode(deployed(web).world.bestStore()?.encode() ?? new Uint8Array())
    const [service] = store.all("services")
    const before = store.count("history")
    for (let term = 100; term < 106 && service; term++) {
      const tx = store.begin(0)
      for (let i = 0; i < 999; i++)
        tx.create("services", { ...service, ID: `${term} ${i}`, Spec: { ...service.Spec, Name: `s${term}-${i}` } })
      complete(new HistoryRecorder(store, "leader", term).write(tx))
      store.apply(tx.changeSet(), store.index + 1)
    }
    const last = before + 6_000
    expect([...store.all("history")].map(({ ID }) => Number(ID))).toEqual(
      Array.from({ length: limits.historyEvents }, (_, i) => last - limits.historyEvents + 1 + i),
    )
  })

  it("shows no value that may be secret, whatever its name", () => {
    const empty: ServiceSpec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
    const name = fc.constantFrom("PASSWORD", "Image", "User", "x.Source", "Name")
    fc.assert(
      fc.property(name, fc.boolean(), (key, isAdded) => {
        const named = (secret: string) => ({ [key]: secret })
        const withSecret = (secret: string): ServiceSpec => ({
          Name: "web",
          Labels: named(secret),
          TaskTemplate: {
            LogDriver: { Name: "splunk", Options: named(secret) },
            Networks: [{ Target: "back", DriverOpts: named(secret) }],
            ContainerSpec: {
              Image: "nginx",
              Env: [`${key}=${secret}`],
              Command: [secret],
              Args: [secret],
              Labels: named(secret),
              Healthcheck: { Test: ["CMD", secret] },
              PullOptions: { RegistryAuth: secret },
              Mounts: [{ Type: "volume", Target: "/d", VolumeOptions: { DriverConfig: { Options: named(secret) } } }],
            },
          },
        })
        const changes = shownChanges(
          new ClusterStore(),
          isAdded ? empty : withSecret("s3cret-1"),
          withSecret("s3cret-2"),
        )
        expect(changes.length).toBeGreaterThan(8)
        expect(JSON.stringify(changes)).not.toContain("s3cret")
      }),
      { numRuns: 20 },
    )
  })
})

describe("revisions", () => {
  it("are the last ten specs, to each of which the service can return", () => {
    const cluster = deployed(web)
    for (let minor = 21; minor <= 31; minor++) setContainer(cluster, "s_web", { Image: `nginx:1.${minor}` })
    expect(cluster.request({ op: "history", service: "s_web" }).Revisions).toEqual([3, 4, 5, 6, 7, 8, 9, 10, 11])
    const restore = (revision: number) => cluster.request({ op: "service.restore", name: "s_web", revision })
    expect(() => restore(2)).toThrow("no revision 2 of s_web; it can be rolled back to 3, 4,")
    expect(() => restore(12)).toThrow("revision 12 is the current revision")
    restore(3)
    cluster.converge()
    const running = cluster.request({ op: "task.list", filters: { "desired-state": ["running"] } })
    expect(running.map(({ Spec }) => Spec.ContainerSpec?.Image)).toEqual(["nginx:1.22"])
    expect(history(cluster, "s_web").slice(-2)).toEqual([
      "s_web was rolled back to revision 3 (now revision 13)",
      "the rollback of s_web completed",
    ])
    cluster.removeService("s_web")
    cluster.run("1s")
    expect(cluster.world.bestStore()?.count("revisions")).toBe(0)
  })

  it("are not used up by deploying the same file again", () => {
    const cluster = deployed(web)
    cluster.deploy({ text: `services: { ${web} }` }, "s")
    expect(history(cluster, "s_web")).toEqual(["s_web was created with nginx:1.20 and 1 replica (revision 1)"])
  })

  it("are refused if a secret of theirs is gone", () => {
    const cluster = deployed(web)
    const SecretID = cluster.createSecret("key", "x")
    const File = { Name: "key", UID: "0", GID: "0", Mode: 0o444 }
    setContainer(cluster, "s_web", { Secrets: [{ SecretID, SecretName: "key", File }] })
    setContainer(cluster, "s_web", { Secrets: [] })
    cluster.run("1m")
    cluster.request({ op: "secret.remove", name: "key" })
    expect(() => cluster.request({ op: "service.restore", name: "s_web", revision: 2 })).toThrow(
      "secret not found: key",
    )
  })
})
