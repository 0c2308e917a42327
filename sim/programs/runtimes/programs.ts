import type { Program } from "../../docker/kernel/process.ts"
import { node, runJavaScript } from "./node/node.ts"
import { nodemon } from "./npm/nodemon.ts"
import { npm } from "./npm/npm.ts"
import { pip } from "./python/pip.ts"
import { python } from "./python/python.ts"

/** .NET is not simulated. The one program of it that a course needs, the voting app's worker, is known by its name and its neighbours. */
const dotnet: Program = function* (process, args) {
  const { kernel } = process
  const isWorker = args.join(" ") === "Worker.dll" && ["redis", "db"].every((name) => kernel.network?.resolve(name))
  if (!isWorker) return yield* kernel.unsimulated(process, args)
  yield* process.write("dotnet: not simulated: a stand-in does what the worker of Docker's voting app does\n", 2)
  return yield* runJavaScript(process, { source: 'process.getBuiltinModule("packages/voting-worker")' })
}

/** The interpreters of users' own programs, and their package managers. */
export const runtimePrograms: ReadonlyArray<readonly [name: string, program: Program]> = Object.entries({
  node,
  nodejs: node,
  npm,
  npx: npm,
  yarn: npm,
  pnpm: npm,
  nodemon,
  python,
  python3: python,
  pip,
  pip3: pip,
  dotnet,
})
