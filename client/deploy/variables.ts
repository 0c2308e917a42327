// Quotes the values of variables: a swarm reads each as a Go template, but docker compose passes it on as it is.
import * as Result from "effect/Result"
import type { ServiceSpec } from "../../core/model/service.ts"
import { expand, type TemplateContext } from "../../core/task-template.ts"

const sampleTask = ({ Name, Labels = {} }: ServiceSpec): TemplateContext => ({
  Service: { ID: "id", Name, Labels },
  Node: { ID: "id", Hostname: "node", Platform: { Architecture: "x86_64", OS: "linux" } },
  Task: { ID: "id", Name: `${Name}.1.id`, Slot: "1" },
})

const variablesOf = (spec: ServiceSpec): ReadonlyArray<string> => spec.TaskTemplate.ContainerSpec?.Env ?? []

/** Quotes braces for a Go template. A final brace is quoted too, because a placeholder may follow. */
export const quoted = (text: string): string => text.replace(/\{{2,}|\{$/g, '{{"$&"}}')

/** A Go template that expands to the value, with only Swarm's placeholders replaced. */
export function literalTemplate(value: string, spec: ServiceSpec): string {
  if (!value.includes("{{")) return value
  const isPlaceholder = (text: string): boolean =>
    /\{\{[^{}]*\.(Service|Node|Task)\.\w/.test(text) && Result.isSuccess(expand(text, sampleTask(spec)))
  // A template with conditions or variables spans several actions, so it is kept whole.
  if (/\{\{-?\s*(end\b|\$)/.test(value) && isPlaceholder(value)) return value

  let template = ""
  let end = 0
  for (const { 0: action, index } of value.matchAll(/\{\{[^{}]*\}\}/g)) {
    if (!isPlaceholder(action)) continue
    template += quoted(value.slice(end, index)) + action
    end = index + action.length
  }
  return template + quoted(value.slice(end))
}

/**
 * Quotes a spec's variables, so that they are not read as templates. One that is deployed as a template stays one until
 * it changes, because it may be a database's password.
 */
export function withLiteralVariables(spec: ServiceSpec, deployed: ReadonlyArray<ServiceSpec>): ServiceSpec {
  if (!variablesOf(spec).some((pair) => pair.includes("{{"))) return spec
  const present = new Set(deployed.flatMap(variablesOf))
  const Env = variablesOf(spec).map((pair) =>
    present.has(pair) ? pair : pair.replace(/=.*/s, (value) => literalTemplate(value, spec)),
  )
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Env } } }
}

/**
 * Describes each variable that the cluster expands as a template, as "{{.Task.Slot}} in NAME". Only plain placeholders
 * are shown, since values may be secret.
 */
export const templatedVariables = (spec: ServiceSpec): ReadonlyArray<string> =>
  variablesOf(spec).flatMap((pair) => {
    if (!pair.replace(/\{\{"\{+"\}\}/g, " ").includes("{{")) return []
    const placeholders = new Set(pair.match(/\{\{ *\.(Service|Node|Task)[\w.]+ *\}\}/g) ?? ["a template"])
    return `${[...placeholders].join(" ")} in ${pair.replace(/=.*/s, "")}`
  })
