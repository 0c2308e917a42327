import { expect, it } from "vitest"
import { storeFormat } from "../../../../core/store/migrations.ts"
import type { Deployed } from "../../../../nodes/protocol/release.ts"
import { service, World } from "./world.ts"

const job = (label: string) =>
  service("shop_job", {
    Labels: { "com.docker.stack.namespace": "shop", "drydock.rollback": label },
    Mode: { ReplicatedJob: {} },
  })

it("a wrong drydock.rollback is refused, except in a rollback to what an older leader has stored", () => {
  const world = new World()
  expect(world.refusal({ op: "service.create", spec: job("never") }).message).toContain("must be rerun or skip")

  const id = world.createService(job("skip"))
  world.change((tx) => {
    const stored = tx.get("services", id) ?? expect.unreachable()
    tx.update("services", { ...stored, Spec: { ...stored.Spec, Labels: job("never").Labels ?? {} } })
    tx.update("clusters", { ...(tx.get("clusters", "cluster") ?? expect.unreachable()), StoreFormat: storeFormat })
  })
  const stack = { Name: "shop", Networks: [], ExternalNetworks: [], Secrets: [], Configs: [], Services: [job("skip")] }
  expect(world.get<Deployed>({ op: "stack.deploy", stack })).toMatchObject({ Release: 2 })

  expect(world.get<Deployed>({ op: "stack.rollback", name: "shop", to: 1 })).toMatchObject({ Refusals: [], Release: 3 })
})
