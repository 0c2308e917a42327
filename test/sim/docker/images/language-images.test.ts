import { expect, it } from "vitest"
import { ByHand } from "../by-hand.ts"

it.each([
  ["node:22", "> "],
  ["python:3", ">>> "],
])("%s without a command prompts in a terminal, and ends without one", (image, prompt) => {
  const host = new ByHand().up("typed", image, { Tty: true, OpenStdin: true }).up("detached", image)
  host.send({ op: "input", id: "typed", data: "20 + 22\n" })
  host.pass(1_000)
  expect(host.log("typed")).toContain(prompt)
  expect(host.log("typed")).toContain("42")
  expect(host.engine.container("detached")?.State).toMatchObject({ Status: "exited", ExitCode: 0 })
})

it.each(["python:3.12-slim", "node:22-alpine", "nginx:1.27-alpine"])(
  "%s is much smaller than the full image",
  (variant) => {
    const host = new ByHand()
    const sizeOf = (image: string) => {
      host.send({ op: "pull", image })
      return host.engine.image(image)?.Size ?? Number.NaN
    }
    expect(2 * sizeOf(variant)).toBeLessThan(sizeOf(variant.replace(/-.*/, "")))
  },
)
