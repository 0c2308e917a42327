import net from "node:net"
import { expect, it } from "vitest"
import { fixedLeader, play } from "./support.ts"

it("a connection does not hang if its server loses power during the handshake", async () => {
  const errors: Array<unknown> = []
  const election = fixedLeader(({ id }) => {
    if (id === "n2") net.createServer().listen(80)
    else setTimeout(() => net.connect(80, "n2").on("error", (error) => errors.push(Reflect.get(error, "code"))), 10)
  })

  await play(
    election,
    { do: "deafen", host: "n1", at_ms: 0, for_ms: 200 },
    { do: "vanish", host: "n2", at_ms: 50, for_ms: 50 },
  )

  expect(errors).toEqual(["ECONNRESET"])
})
