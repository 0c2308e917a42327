import type { ComposeError } from "../../../compose/index.ts"
import { closestMatch } from "../../../core/edit-distance.ts"
import { familiarName, repositoryOf } from "../../machine/engine/image-name.ts"
import { targetOf } from "../action.ts"
import type { RehearsalSettings, TestStep } from "./settings.ts"

export interface KnownNames {
  readonly services: ReadonlyArray<string>
  readonly nodes: ReadonlyArray<string>
  /** References of the images that services have. */
  readonly images: ReadonlyArray<string>
}

/** The names in a rehearsal's file that neither the stack nor the cluster has, with their places in `text`. */
export function unknownNames(
  { tests, references }: Pick<RehearsalSettings, "tests" | "references">,
  known: KnownNames,
  { file, text }: { readonly file: string; readonly text: string },
): ReadonlyArray<ComposeError> {
  const lines = text.split("\n")
  const steps = tests.flatMap((test) => test.steps)
  const updates = steps.flatMap((one) =>
    one.kind === "step" && "update" in one.step ? Object.values(one.step.update) : [],
  )
  const images = [...known.images, ...updates.flatMap(({ image }) => image ?? [])].flatMap((image) => [
    repositoryOf(image),
    familiarName(image),
  ])
  const names = { service: known.services, node: known.nodes, image: [...new Set(images)] }
  const named = steps.flatMap((step) => namesIn(step).map(([kind, name]) => ({ kind, name, position: step.position })))
  return [...references, ...named].flatMap(({ kind, name, position: { line, column } }) => {
    const isKnown =
      kind === "image" ? images.includes(name) || images.includes(familiarName(name)) : names[kind].includes(name)
    if (isKnown) return []
    const meant = closestMatch(name, names[kind])
    const location = { file, line, column, source: lines[line - 1] ?? "" }
    const hint = meant ? `did you mean ${meant}?` : `there are ${names[kind].join(", ")}`
    const message = kind === "image" ? `no service has the image ${name}` : `there is no ${kind} ${name}`
    return [{ kind: "consistency", message, location, hint } as const]
  })
}

type Name = readonly [kind: "service" | "node", name: string]

function namesIn(test: TestStep): ReadonlyArray<Name> {
  if (test.kind === "expect") return test.expectations.map(({ service }) => ["service", service])
  const { reach, names } = targetOf(test.step)
  if (reach === "services") return names.map((name) => ["service", name])
  return names.flatMap((selector): ReadonlyArray<Name> => {
    const [, service] = /^node of (.+?)(?:\.\d+)?$/.exec(selector) ?? []
    if (service !== undefined) return [["service", service]]
    return selector === "leader" ? [] : [["node", selector]]
  })
}
