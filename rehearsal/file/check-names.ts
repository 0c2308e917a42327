import type { ComposeError } from "../../compose/index.ts"
import { closestMatch } from "../../core/edit-distance.ts"
import { familiarName, repositoryOf } from "../../core/image-name.ts"
import { selectorOf, targetOf } from "../action.ts"
import type { Reference, RehearsalSettings, TestStep } from "./settings.ts"

/** The known names of each kind. For images, they are the references that services have. */
export type KnownNames = Readonly<Record<Reference["kind"], ReadonlyArray<string>>>

/** Returns an error for each name in a rehearsal's file that is not in `known`, with its location in `text`. */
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
  const images = [...known.image, ...updates.flatMap(({ image }) => image ?? [])].flatMap((image) => [
    repositoryOf(image),
    familiarName(image),
  ])
  const names = { ...known, image: [...new Set(images)] }
  const named = steps.flatMap((step) => namesIn(step).map(([kind, name]) => ({ kind, name, position: step.position })))
  return [...references, ...named].flatMap(({ kind, name, position: { line, column } }) => {
    const isKnown =
      kind === "image" ? images.includes(name) || images.includes(familiarName(name)) : names[kind].includes(name)
    if (isKnown) return []
    const meant = closestMatch(name, names[kind])
    const location = { file, line, column, source: lines[line - 1] ?? "" }
    const hint = meant ? `did you mean ${meant}?` : `known names: ${names[kind].join(", ") || "none"}`
    const message = kind === "image" ? `no service has the image ${name}` : `there is no ${nouns[kind] ?? kind} ${name}`
    return [{ kind: "consistency", message, location, hint } as const]
  })
}

const nouns: Partial<Record<Reference["kind"], string>> = {
  dependency: "service",
  accepting: "service",
  label: "node with the label",
  secret: "secret or config",
}

type Name = readonly [kind: Reference["kind"], name: string]

function namesIn(test: TestStep): ReadonlyArray<Name> {
  if (test.kind === "expect") return test.expectations.map(({ service }) => ["service", service])
  const { step } = test
  if ("rotate" in step) return [["secret", step.rotate]]
  const { reach, names } = targetOf(step)
  if (reach === "services")
    return names.map((name) => ["slow" in step || "fail" in step ? "dependency" : "service", name])
  return names.flatMap((text): ReadonlyArray<Name> => {
    const selector = selectorOf(text)
    if (selector.by === "task") return [["service", selector.service]]
    if (selector.by === "label") return [["label", `${selector.key}=${selector.value}`]]
    return selector.by === "name" ? [["node", text]] : []
  })
}
