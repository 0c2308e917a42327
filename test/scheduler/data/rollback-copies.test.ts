import { expect, it } from "vitest"
import type { Mount } from "../../../core/model/container-spec.ts"
import { Random } from "../../../core/random.ts"
import { copiesBefore } from "../../../scheduler/data/rollback-copies.ts"
import { StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

const out: Mount = { Type: "volume", Source: "out", Target: "/out" }
const folder: Mount = { Type: "bind", Source: "/srv/my files", Target: "/my files" }

it.each<[string, ReadonlyArray<Mount>, ReadonlyArray<string>]>([
  ["a volume that the job fills", [out], ["out"]],
  ["a volume once, however often it is mounted", [out, { ...out, Target: "/more" }], ["out"]],
  ["a host folder, under a name that a volume can have", [folder], ["job-my-files"]],
  ["nothing that the job only reads", [{ ...out, ReadOnly: true }], []],
  ["no other data of the job", [{ ...out, Source: "database" }], []],
  ["no anchor", [{ ...out, Target: "/.drydock-host/srv" }], []],
])("a rollback copies %s", (_, Mounts, names) => {
  const job = { Name: "job", TaskTemplate: { ContainerSpec: { Mounts } } }
  const copies = copiesBefore(job, ["out", "/srv/my files"], { Stack: "shop", Release: 3 }, new Random(1))
  expect(copies.map(({ Name }) => Name.replace(/\.rollback-3-\w{6}$/, ""))).toEqual(names)
})

it("a node gets the job of a rollback with the copies to make", () => {
  const world = new StackWorld(["node1"])
  const deploy = { mode: "replicated-job", restart_policy: { condition: "none" } }
  const web = { image: "app:1", volumes: ["/srv/out:/out:ro"] }
  for (const V of ["1", "2"]) {
    const job = { image: "app:finishes", environment: { V }, volumes: ["/srv/out:/out"], deploy }
    world.deployStack({ job, web }).after(60)
  }

  world.request({ op: "stack.rollback", name: "shop" }).after(60)
  expect(world.tasks(world.named("job").ID).filter(({ CopyFirst }) => CopyFirst)).toMatchObject([
    { Status: { State: "complete" } },
  ])
})
