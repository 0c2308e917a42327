import * as Result from "effect/Result"
import { loadProject, type Project } from "../../compose/index.ts"

/** A project called shop, from the text of its file. */
export function projectOf(text: string): Project {
  const files = [{ path: "compose.yaml", text }]
  const loaded = loadProject({
    files,
    paths: ["/shop/compose.yaml"],
    directory: "/shop",
    env: {},
    name: "shop",
    profiles: [],
    services: [],
    readFile: () => Result.fail("no such file"),
    interpolate: true,
    allResources: true,
    resolveEnvironment: true,
    normalise: true,
    resolvePaths: true,
    consistency: true,
  })
  return Result.getOrThrow(loaded).project
}
