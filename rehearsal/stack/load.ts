import * as Result from "effect/Result"
import {
  convertStack,
  descope,
  type LoadedStack,
  loadStack,
  type ReadFile,
  renderErrors,
  type SourceFile,
  type StackSpecs,
} from "../../compose/index.ts"
import { parse } from "../../compose/parse.ts"
import { readAs } from "../../core/go/json/types.ts"
import { ServiceSpec } from "../../core/model/service.ts"
import { dirname, relative, resolve } from "../../core/platform/path.ts"
import { apiVersion } from "../../nodes/api/protocol-version.ts"
import { parseConstraints } from "../../scheduler/placement/constraint.ts"
import { StackError } from "../../sim/cluster/stack.ts"
import { listed } from "../words.ts"
import { locatorOf } from "./locate.ts"
import { madeUpVariables } from "./variables.ts"

/** The namespace of rehearsed stacks. */
const namespace = "stack"

/** Will do as a secret, which must not be empty, and as an environment file. */
const placeholder = new TextEncoder().encode("#\n")

export interface Checkout extends LoadedStack {
  readonly specs: StackSpecs
  readonly madeUp: ReturnType<typeof madeUpVariables>
  /** What is missing, in words. */
  readonly assumed: ReadonlyArray<string>
}

/** Loads a stack as `docker stack deploy` does, but also without the secrets, environment files and variables that it names. Throws StackError. */
export function loadCheckout(
  files: ReadonlyArray<SourceFile>,
  env: Readonly<Record<string, string>>,
  read: ReadFile,
): Checkout {
  const workingDir = resolve(dirname(files[0]?.path ?? "-"))
  const missing = new Set<string>()
  const readFile: ReadFile = (path) => {
    const found = read(path)
    if (Result.isSuccess(found) ? found.success.length > 0 : !found.failure.endsWith("no such file or directory"))
      return found
    missing.add(path)
    return Result.succeed(placeholder)
  }
  const templates = files.filter(({ text }) => text.includes("$"))
  const madeUp = madeUpVariables(
    templates.flatMap((file) => Result.getOrUndefined(parse(file)) ?? []),
    env,
  )
  const loaded = loadStack({ files, workingDir, env: { ...env, ...madeUp.env }, readFile })
  if (Result.isFailure(loaded)) throw new StackError(renderErrors(loaded.failure, "deploy"))
  const converted = convertStack(loaded.success, { namespace, readFile })
  if (Result.isFailure(converted)) throw new StackError(renderErrors(converted.failure, "deploy"))
  for (const spec of converted.success.services) checkWords(spec, files)
  checkNetworks(converted.success, files)
  const { secrets, configs } = loaded.success.config
  const named = [...missing].map((path) => {
    const [isSecret, isConfig] = [secrets, configs].map((all) => [...all.values()].some(({ file }) => file === path))
    const shown = path.startsWith(`${workingDir}/`) ? `./${relative(workingDir, path)}` : path
    return `${isSecret ? "secret" : isConfig ? "config" : "environment"} file ${shown}`
  })
  const lacking = [...named, ...Object.keys(madeUp.env).map((name) => `$${name}`)]
  const assumed = lacking.length === 0 ? [] : [`you have ${listed(lacking, "and")} when you deploy`]
  return { ...loaded.success, specs: converted.success, madeUp, assumed }
}

/** A bridge belongs to the one engine that has made it. */
function checkNetworks({ networks, services }: StackSpecs, files: ReadonlyArray<SourceFile>): void {
  const used = services.flatMap(({ TaskTemplate }) => TaskTemplate.Networks ?? []).map(({ Target }) => Target)
  const bridge = networks.find(({ name, body }) => body.Driver === "bridge" && used.includes(name))
  if (bridge === undefined) return
  const name = descope(namespace, bridge.name)
  const { file, position } = locatorOf(files)(["networks", name, "driver"])
  throw new StackError(
    `${file}:${position.line}:${position.column}: Docker's managers refuse services on network ${name}: a swarm needs driver: overlay, not bridge`,
  )
}

/** The file format takes any word for an order, a condition, a mode or a constraint. The managers' API does not, and a rehearsal does not pass through it. */
function checkWords(spec: ServiceSpec, files: ReadonlyArray<SourceFile>): void {
  const read = readAs(ServiceSpec, JSON.parse(JSON.stringify(spec)), apiVersion)
  const constraints = parseConstraints(spec.TaskTemplate.Placement?.Constraints ?? [])
  const name = descope(namespace, spec.Name)
  const refuse = (why: string, ...keys: ReadonlyArray<string>): never => {
    const { file, position } = locatorOf(files)(["services", name, ...keys])
    throw new StackError(
      `${file}:${position.line}:${position.column}: Docker's managers refuse service ${name}: ${why}`,
    )
  }
  if (Result.isFailure(read)) refuse(read.failure.message)
  if (Result.isFailure(constraints)) refuse(constraints.failure, "deploy", "placement", "constraints")
}
