import * as Result from "effect/Result"
import { GoStruct, NotAString, TemplateError, type TemplateFunction } from "./go/template/functions.ts"
import { compile, type Template } from "./go/template/template.ts"
import { typedFunctions } from "./go/template/typed-functions.ts"
import type { Labels } from "./model/common.ts"
import type { Platform } from "./model/node.ts"

/** What the templates of a task may refer to (swarmkit template/context.go). */
export interface TemplateContext {
  readonly Service: { readonly ID: string; readonly Name: string; readonly Labels: Labels }
  readonly Node: { readonly ID: string; readonly Hostname: string; readonly Platform: Platform }
  readonly Task: { readonly ID: string; readonly Name: string; readonly Slot: string }
}

/** Swarm's `join` function, which takes the separator first. */
function join(...args: ReadonlyArray<unknown>): string {
  const other = args.findIndex((arg) => typeof arg !== "string")
  if (other >= 0) throw new NotAString(other, args[other])
  if (args.length === 0) throw new TemplateError("error calling join: missing separator")
  return args.slice(1).join(String(args[0]))
}

const swarmFunctions: ReadonlyMap<string, TemplateFunction> = new Map([...typedFunctions, ["join", join]])

const struct = (fields: object): GoStruct => Object.assign(new GoStruct(), fields)

export interface ExpansionOptions {
  /** Go's type name of the context, for error messages. */
  readonly type?: string
  /** Additional template functions. */
  readonly functions?: ReadonlyMap<string, TemplateFunction>
  /** An immutable object that contains the text. As long as it exists, the text is parsed only once. */
  readonly owner?: object
}

const parsed = new WeakMap<object, Result.Result<Template, string>>()

/** Expands the templates in a text. Errors use Go's wording. */
export function expand(
  text: string,
  context: TemplateContext,
  options: ExpansionOptions = {},
): Result.Result<string, string> {
  if (!text.includes("{{")) return Result.succeed(text)
  const functions = options.functions ? new Map([...swarmFunctions, ...options.functions]) : swarmFunctions
  const { owner } = options
  const template = (owner && parsed.get(owner)) ?? compile(text, { name: "expansion", functions })
  if (owner) parsed.set(owner, template)
  if (Result.isFailure(template)) return Result.fail(template.failure)
  const Platform = struct(context.Node.Platform)
  const Service = struct(context.Service)
  const Node = struct({ ...context.Node, Platform })
  const Task = struct(context.Task)
  return template.success.run(struct({ Service, Node, Task }), {
    type: options.type ?? "*template.Context",
    functions,
    strict: true,
    isTyped: true,
    types: new Map<unknown, string>([
      [Service, "struct { ID string; Name string; Labels map[string]string }"],
      [Node, "struct { ID string; Hostname string; Platform template.Platform }"],
      [Platform, "template.Platform"],
      [Task, "struct { ID string; Name string; Slot string }"],
    ]),
  })
}
