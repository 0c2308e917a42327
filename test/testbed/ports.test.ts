import { expect, it } from "vitest"
import { reserveNetwork, reservePorts } from "../support/ports.ts"

// Among 150 random blocks, two would almost certainly be the same.
it("no two reservations share a port, and the system hands out none of them", async () => {
  const firsts: Array<number> = []
  for (let count = 0; count < 150; count++) firsts.push(await reservePorts())
  const ports = firsts.flatMap((first) => Array.from({ length: 15 }, (_, at) => first + at))
  expect(new Set(ports).size).toBe(ports.length)
  expect(Math.max(...ports)).toBeLessThan(30_000)
})

it("a reserved network is beyond those of drydock up", async () => {
  expect(await reserveNetwork()).toMatch(/^127\.25[1-5]\.\d+$/)
})
