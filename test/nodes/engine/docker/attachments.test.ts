import * as Effect from "effect/Effect"
import { expect, onTestFinished, test, vi } from "vitest"
import { Random } from "../../../../core/random.ts"
import { reportUnexpectedTo } from "../../../../core/unexpected.ts"
import type { ApiRequest } from "../../../../nodes/engine/client/client.ts"
import { Attachments } from "../../../../nodes/engine/docker/attachments.ts"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { EngineError } from "../../../../nodes/engine/docker/error.ts"
import { Networks, networkLabel } from "../../../../nodes/engine/docker/networks.ts"
import type { NetworkDriver } from "../../../../nodes/network/driver/driver.ts"
import { eventually } from "../../../support/eventually.ts"

/** An engine with two standalone containers on a cluster's network. */
class TwoContainers extends DockerClient {
  override call<A>({ path }: ApiRequest): Effect.Effect<A> {
    const NetworkSettings = { Networks: { shop: { NetworkID: "bridge1" } } }
    const containers = ["first", "second"].map((Id) => ({ Id, Labels: {}, State: { Running: true }, NetworkSettings }))
    if (path === "/networks") return Effect.succeed([{ Id: "bridge1", Labels: { [networkLabel]: "net1" } }] as A)
    return Effect.succeed((containers.find(({ Id }) => path.includes(Id)) ?? containers) as A)
  }
}

test("a container's failed set-up is logged and retried, and does not hold up the others", async () => {
  const logged: Array<string> = []
  const reporter = reportUnexpectedTo((_, reason) => logged.push(reason))
  onTestFinished(() => void reportUnexpectedTo(reporter))
  const docker = new TwoContainers({ socketPath: "" })
  const networks = new Networks(docker)
  const failure = Effect.fail(new EngineError({ message: "Cannot find device", status: 404 }))
  const started = vi.spyOn(networks, "started").mockReturnValueOnce(failure)
  const driver: Partial<NetworkDriver> = { bridge: () => undefined }
  const attachments = new Attachments({
    nodeId: "node1",
    docker,
    networks,
    driver: driver as NetworkDriver,
    random: new Random("attachments"),
    fork: Effect.runFork,
    isTask: () => false,
    report: () => {},
  })

  attachments.changed(true)
  await eventually("the retry", () => started.mock.calls.length >= 3)
  await Effect.runPromise(attachments.refresh)
  expect(started.mock.calls.map(([{ Id }]) => Id)).toEqual(["first", "second", "first"])
  expect(logged).toEqual(["Cannot find device"])
})
