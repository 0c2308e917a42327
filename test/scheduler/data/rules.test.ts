import { describe, expect, it } from "vitest"
import { anchorOf } from "../../../client/deploy/host-folders.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import { wrongChange } from "../../../core/model/data/volume-state.ts"
import { createPathLabel } from "../../../core/model/labels/project-labels.ts"
import { anchorTarget, mountsOf } from "../../../core/model/mounts.ts"
import type { MoveState, VolumeRecord } from "../../../core/model/volume.ts"
import { isNamedData, needsOneWriter } from "../../../scheduler/data/holdings.ts"
import { hasDataOnNodes } from "../../../scheduler/data/moves.ts"
import { takenData } from "../../../scheduler/data/taken-data.ts"
import { changeVolume } from "../../../scheduler/volumes/records.ts"
import { StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { asProject, asStack } from "../../nodes/manager/stacks/wanted.ts"

describe("a writable path of the node", () => {
  const bind = (Source: string): Mount => ({ Type: "bind", Source, Target: "/x" })

  it.each([
    "/etc/localtime",
    "/etc/timezone",
    "/etc/machine-id",
    "/usr/share/zoneinfo/Europe/Berlin",
    "/var/run/docker.sock",
    "/run/user/1000/podman/podman.sock",
    "/run/snapd.socket",
    "/var/run",
    "/run/dbus",
    "/sys/fs/cgroup",
    "/lib/modules",
    "/dev/log",
    "/dev/dri/renderD128",
  ])("lets an update start first, and is nothing to migrate: %s", (path) => {
    expect([needsOneWriter(bind(path)), isNamedData(bind(path))]).toEqual([false, false])
  })

  it.each(["/srv/data", "/", "/etc", "/dev/ttyUSB0", "/run/php", "/run/media/ada/disk", "/var/lib/docker/volumes"])(
    "takes one task at a time: %s",
    (path) => expect(needsOneWriter(bind(path))).toBe(true),
  )
})

describe("a path that every program may use", () => {
  const specs = (...volumes: ReadonlyArray<string>) => asStack({ db: { image: "db:1", volumes } }).Services
  const Origin = { Kind: "anonymous", Service: "shop_db", Slot: 1, Target: "/data" } as const

  it.each([
    ["a host folder", ["/srv/data:/data"], ["/dev/null:/data"], ["data"]],
    ["an image's VOLUME", [], ["/dev/shm:/data"], ["data"]],
    ["nothing", [], ["/etc/localtime:/etc/localtime"], []],
    ["another", ["/etc/localtime:/x"], ["/usr/share/zoneinfo/UTC:/x"], []],
  ])("in the place of %s", (_, before, after, stakes) => {
    const facts = { volumes: [], nodes: [], unrecorded: [{ Name: "unnamed", Origin }] }
    expect(takenData(specs(...before), specs(...after), facts).map(({ Stake }) => Stake)).toEqual(stakes)
  })

  it("keeps the anchor that an earlier release gave it, so that its service is not restarted", () => {
    const zone = "/usr/share/zoneinfo/UTC"
    const services = { web: { image: "app:1", volumes: [`${zone}:/etc/localtime`] } }
    const [fresh = expect.unreachable()] = asProject(services).Services
    expect(mountsOf(fresh)).toHaveLength(1)

    const Mounts = [
      ...mountsOf(fresh),
      { Type: "volume", Source: anchorOf("shop", zone), Target: anchorTarget(zone) } as const,
    ]
    const spec = {
      ...fresh,
      Labels: { ...fresh.Labels, [`${createPathLabel}/etc/localtime`]: "true" },
      TaskTemplate: { ...fresh.TaskTemplate, ContainerSpec: { ...fresh.TaskTemplate.ContainerSpec, Mounts } },
    }
    const present = [{ spec, hasStarted: true, wasRejected: false, isLooping: false }]
    expect(asProject(services, {}, present).Services.flatMap(mountsOf)).toEqual(Mounts)
  })
})

it.each([
  ["/srv/logs", false],
  ["/srv/data-{{.Task.Slot}}", true],
])("replicas that write to %s keep their nodes in a rebalance: %s", (source, expected) => {
  const db = { image: "db:1", deploy: { replicas: 2 }, volumes: [{ type: "bind", source, target: "/data" }] }
  const world = new StackWorld().deployStack({ db }).after(20)
  expect(hasDataOnNodes(world.store, world.named("db"))).toBe(expected)
})

describe("a second file that writes to a volume of its stack", () => {
  const label = { "drydock.share": "true" }
  const writer = (more: object) => ({ image: "app:1", volumes: ["data:/data"], ...more })
  const deployBoth = (first: object, second: object) => () =>
    new StackWorld()
      .deployStack({ app: writer(first) })
      .request({ op: "stack.deploy", stack: asStack({ thumbnails: writer(second) }) })

  it.each([
    ["the first service", { deploy: { labels: label } }, {}],
    ["the second service", {}, { deploy: { labels: label } }],
    ["a container", {}, { labels: label }],
  ])("is deployed if %s has drydock.share", (_, first, second) => {
    expect(deployBoth(first, second)).not.toThrow()
  })

  it.each([{}, { labels: { "drydock.share": "false" } }])("is refused with %j, and names the label", (second) => {
    expect(deployBoth({}, second)).toThrow(/would both write to volume shop_data.*drydock\.share=true/)
  })
})

describe("a volume's record", () => {
  const settled = (): { readonly world: StackWorld; readonly record: VolumeRecord } => {
    const world = new StackWorld().deploy({ db: { image: "db:1", volumes: ["data:/data"] } }).after(20)
    return { world, record: world.store.get("volumes", "shop_data") ?? expect.unreachable() }
  }
  const moving = (State: MoveState, ID = "first"): Partial<VolumeRecord> => ({
    Move: { ID, State, From: "node1", To: "node2", Reason: "drain", StartedAt: "", Failures: 0, Volumes: [] },
  })
  const ofPath = (Path: string): Partial<VolumeRecord> => ({ Origin: { Kind: "path", Path, Written: "." } })

  it.each<readonly [string | undefined, Partial<VolumeRecord>, Partial<VolumeRecord>]>([
    ["has an earlier epoch than before", { Epoch: 2 }, { Epoch: 1 }],
    ["has a new home in the same epoch", { Home: "a" }, { Home: "b" }],
    ["stands for the data of another service or path than before", ofPath("a"), ofPath("b")],
    ["is installing after copying", moving("copying"), moving("installing")],
    ["is copying after stopping", moving("stopping"), moving("copying")],
    [undefined, moving("stopping"), moving("finishing")],
    [undefined, moving("finishing"), moving("waiting", "second")],
  ])("is judged as: %s", (expected, before, after) => {
    const { record } = settled()
    expect(wrongChange({ ...record, ...before }, { ...record, ...after })).toBe(expected)
  })

  it("cannot be changed wrongly", () => {
    const { world } = settled()
    const tx = world.store.begin(world.now)
    expect(() => changeVolume(tx, "shop_data", { Home: "elsewhere" })).toThrow("has a new home in the same epoch")
  })
})
