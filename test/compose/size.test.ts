import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { loadStack } from "../../compose/load.ts"
import { loadProject } from "../../compose/spec/load.ts"

it("services that all get a long text from one env_file are refused", () => {
  const services = Object.fromEntries(
    Array.from({ length: 80 }, (_, at) => [`s${at}`, { image: "a", env_file: "long" }]),
  )
  const files = [{ path: "compose.yaml", text: JSON.stringify({ services }) }]
  const input = { files, env: {}, readFile: () => Result.succeed(Buffer.from(`A=${"b".repeat(2 ** 20)}`)) }
  const refusal = Result.fail([expect.objectContaining({ message: "the services have more than 64 MiB of text" })])

  expect(loadStack({ ...input, workingDir: "/shop" })).toEqual(refusal)
  expect(loadProject({ ...input, paths: ["/shop/compose.yaml"], directory: "/shop", profiles: [] })).toEqual(refusal)
})
