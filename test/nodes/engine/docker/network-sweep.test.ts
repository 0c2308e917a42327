import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { expect, test } from "vitest"
import type { ApiRequest } from "../../../../nodes/engine/client/client.ts"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { Networks, networkLabel } from "../../../../nodes/engine/docker/networks.ts"

const network = { id: "net1", name: "shop", spec: { Name: "shop", Driver: "overlay" }, aliases: [], addresses: [] }

/** An engine with one network and no containers, whose list of containers takes as long as a test wants. */
class SlowListing extends DockerClient {
  readonly listed = Deferred.makeUnsafe<void>()
  readonly answered = Deferred.makeUnsafe<void>()
  readonly removed: Array<string> = []

  override call<A>({ method, path }: ApiRequest): Effect.Effect<A> {
    return Effect.gen({ self: this }, function* () {
      if (method === "DELETE") this.removed.push(path)
      if (path === "/networks") return [{ Id: "bridge1", Name: "shop", Labels: { [networkLabel]: "net1" } }] as A
      if (path !== "/containers/json") return undefined as A
      yield* Deferred.succeed(this.listed, undefined)
      yield* Deferred.await(this.answered)
      return [] as A
    })
  }
}

test.each(["before", "after"])(
  "a network stays for a container whose creation begins %s a sweep lists the containers, and ends before the list arrives",
  async (when) => {
    const engine = new SlowListing({ socketPath: "" })
    const networks = new Networks(engine)
    await Effect.runPromise(networks.with([network], () => Effect.void))
    const create = () => Effect.runPromise(networks.with([network], () => Deferred.await(engine.listed)))
    const early = when === "before" ? create() : undefined
    const swept = Effect.runPromise(networks.sweep)
    await Effect.runPromise(Deferred.await(engine.listed))
    await (early ?? create())
    Deferred.doneUnsafe(engine.answered, Effect.void)
    await swept
    expect(engine.removed).toEqual([])
    await Effect.runPromise(networks.sweep)
    expect(engine.removed).toEqual(["/networks/bridge1"])
  },
)
