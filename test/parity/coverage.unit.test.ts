import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import type { GoType } from "../../core/go/json/types.ts"
import { ServiceSpec } from "../../core/model/service.ts"
import { cases } from "./cases/all.ts"
import { differences } from "./differences.ts"
import { readRecording } from "./recording.ts"

/** The paths of all fields that clients can set, at every depth. */
function fieldsOf({ shape }: GoType<unknown>, path: string): ReadonlyArray<string> {
  if (shape.of === "list") return fieldsOf(shape.item, path)
  if (shape.of !== "struct") return []
  return Object.entries(shape.members).flatMap(([name, type]) =>
    type.own ? [] : [`${path}.${name}`, ...fieldsOf(type, `${path}.${name}`)],
  )
}

function fieldsSetIn(value: unknown, path: string): ReadonlyArray<string> {
  if (Array.isArray(value)) return value.flatMap((item) => fieldsSetIn(item, path))
  if (typeof value !== "object" || value === null) return []
  return Object.entries(value).flatMap(([name, inner]) => [`${path}.${name}`, ...fieldsSetIn(inner, `${path}.${name}`)])
}

it("every field of a service is set in a case", () => {
  const fields = fieldsOf(ServiceSpec, "")
  const covered = new Set(cases.flatMap(({ spec }) => fieldsSetIn(spec, "")))
  expect(fields).toContain(".TaskTemplate.ContainerSpec.Mounts.VolumeOptions.DriverConfig.Options")
  expect(fields.filter((field) => !covered.has(field))).toEqual([])
})

it("Docker's answer to every case and probe is recorded", () => {
  const recorded = readRecording().cases
  expect(Object.keys(recorded)).toEqual(cases.map(({ spec }) => spec.Name))
  for (const { spec, probes, probesAfterUpdate } of cases) {
    const names = Object.keys(recorded[spec.Name] ?? {}).filter((name) => name !== "request" && name !== "tasks")
    expect(names, spec.Name).toEqual(Object.keys({ ...probes, ...probesAfterUpdate }))
  }
})

it.each(differences)(
  "a known difference differs from Docker's recorded answer, and is in the manual: $difference",
  ({ difference, reason, drydock }) => {
    expect(readFileSync("docs/reference/compatibility.md", "utf8")).toContain(`| ${difference} | ${reason} |`)
    const recorded = readRecording().cases
    for (const [name, answers] of Object.entries(drydock)) {
      expect(recorded).toHaveProperty([name])
      for (const [key, answer] of Object.entries(answers))
        expect(answer, `${name}: ${key}`).not.toBe(recorded[name]?.[key])
    }
  },
)
