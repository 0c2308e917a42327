import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { ProjectCluster } from "./project.ts"

const app = (keys: string): string => `services: { app: { image: busybox, command: sleep 1d, init: true, ${keys} } }`
const worker = (labels: Record<string, string>) => ({ sizes: { worker1: { labels } } })
const allowing = worker({ "drydock.allow": "privileged,devices" })
const hostsOf = ({ cluster }: ProjectCluster) => cluster.running("shop_app").map((task) => cluster.hostOf(task))
const capabilities = "grep CapEff /proc/self/status"

describe("a container's keys with --compat spec", () => {
  it("reach containers on the nodes that allow them, and survive updates, scaling and rollbacks", async () => {
    const world = new ProjectCluster(allowing)
    const { text } = await world.deploy(app("privileged: true, shm_size: 2m, tmpfs: ['/run:size=1m'], cpu_shares: 5"))
    expect(text).not.toContain("Ignoring")
    expect(text).toContain("app has settings that simulated engines show but do not apply: CpuShares")
    await world.run("service", "update", "--env-add", "A=b", "--container-label-add", "a=b", "shop_app")
    await world.run("service", "rollback", "shop_app")
    await world.run("service", "scale", "shop_app=3")
    expect(hostsOf(world)).toEqual(["worker1", "worker1", "worker1"])
    expect(world.shell("app", capabilities)).toMatch(/1ffffffffff$/)
    expect(world.shell("app", "cat /proc/mounts")).toMatch(/\/dev\/shm .*size=2048k[\s\S]* \/run tmpfs/)
  })

  const database = (isPrivileged: boolean) => `
services:
  db:
    image: nginx:1
    privileged: ${isPrivileged}
    volumes: ["data:/data"]
    pre_start: [{ command: sh -c 'echo prepared > /data/log' }]
    deploy: { labels: { drydock.volume: follow } }
volumes: { data: }`

  it.each([
    ["has its first home there, although a job starts earlier", [true], undefined],
    ["moves there when they are added", [false, true], "manager1"],
  ])("need a node that allows them, and a volume that follows %s", async (_, releases, from) => {
    const world = new ProjectCluster(allowing)
    for (const isPrivileged of releases) {
      const { code, text } = await world.deploy(database(isPrivileged), "--timeout", "2m")
      expect(code, text).toBe(0)
    }
    expect(world.shell("db", "cat /data/log")).toBe("prepared")
    const [volume] = world.cluster.request({ op: "volume.homes", name: "shop_data" }).Volumes
    expect([volume?.Home, volume?.LastMove?.From]).toEqual(["worker1", from])
  })

  it("are dropped where no node allows or has what they need, with a warning that names the remedy", async () => {
    const world = new ProjectCluster(worker({ "drydock.allow": "devices" }))
    const { code, text } = await world.deploy(app("privileged: true, gpus: all, devices: [/dev/kvm], shm_size: 2m"))
    expect(code).toBe(0)
    const lacks = "of app: no node that can run the service has"
    expect(text).toContain(`Ignoring privileged ${lacks} 'drydock daemon --allow privileged'\n`)
    expect(text).toContain(`Ignoring gpus ${lacks} a GPU\n`)
    expect(text).toContain(`Ignoring devices ${lacks} the device /dev/kvm\n`)
    expect(world.shell("app", capabilities)).toMatch(/a80425fb$/)
    expect(world.shell("app", "grep /dev/shm /proc/mounts")).toContain("size=2048k")
  })

  it("are not lost with their node: the task waits, also after another deploy", async () => {
    const world = new ProjectCluster(allowing)
    await world.deploy(app("privileged: true"))
    world.cluster.act({ do: "crash", host: "worker1" })
    world.cluster.act({ do: "remove-node", host: "worker1", force: true })
    const { code, text } = await world.deploy(app("privileged: true"), "--timeout", "20s")
    expect(code).toBe(5)
    expect(text).toContain("app keeps privileged because it has it now")
    expect(text).toContain("access to the host is not allowed on 1 node, see 'drydock daemon --allow'")
    expect(hostsOf(world)).toEqual([])
    expect((await world.run("explain", "shop_app")).text).toContain(
      "run 'drydock daemon --allow privileged' on manager1",
    )
  })

  it("keep a global service off the nodes of an earlier release", async () => {
    const world = new ProjectCluster(worker({ "drydock.features": "" }))
    const { code, text } = await world.deploy(app("shm_size: 2m, deploy: { mode: global }"))
    expect(code).toBe(0)
    expect(text).toContain("app runs on 1 of 2 nodes")
    expect(hostsOf(world)).toEqual(["manager1"])
  })

  it("are dropped while a manager of an earlier release could become the leader", async () => {
    const world = new ProjectCluster({ managers: 3, sizes: { manager3: { labels: { "drydock.features": "" } } } })
    const { text } = await world.deploy(app("shm_size: 2m"), "--detach")
    expect(text).toContain("Ignoring shm_size of app: it needs a newer Drydock on manager3\n")
  })

  it("publish a port with host_ip only there, and no other client can open it by accident", async () => {
    const world = new ProjectCluster({ workers: 0 })
    await world.deploy(app("ports: ['127.0.0.1:5432:5432', '[::1]:5432:5432', '0.0.0.0:80:80']"))
    expect(world.cluster.service("shop_app").Spec.EndpointSpec?.Ports).toMatchObject([
      { PublishedPort: 80, PublishMode: "ingress" },
      { PublishedPort: 5432, PublishMode: "host" },
    ])
    expect((await world.run("ps", "--format", "{{.Ports}}")).text).toBe(
      "127.0.0.1:5432->5432/tcp, [::1]:5432->5432/tcp\n",
    )
    const opened = () =>
      world.cluster.updateService("shop_app", (spec) => ({
        ...spec,
        EndpointSpec: { Ports: [{ TargetPort: 5432, PublishedPort: 5432 }] },
      }))
    expect(opened).toThrow("binds port 5432 to 127.0.0.1, which needs mode=host")
    world.cluster.run(seconds(1))
  })
})
