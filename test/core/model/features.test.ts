import { expect, it } from "vitest"
import {
  announcedFeatures,
  type FeatureRow,
  features,
  offeredFeatures,
  releaseSupports,
  supports,
} from "../../../core/model/features.ts"
import { storeFormat } from "../../../core/store/migrations.ts"
import { drydockVersion } from "../../../core/version.ts"

const labelled = (Labels: Record<string, string>) => ({ Description: { Engine: { Labels } } })

it("a node sends the names that 0.8.0 sent, in the same order", () => {
  expect(announcedFeatures.slice(0, 9).join()).toBe(
    "volumes,marks,releases,prefetch,keep,archives,hostnames,rollback-copies,compressed-layers",
  )
  expect(offeredFeatures.slice(0, 5).join()).toBe("container-keys,hooks,depends-on,shipped-images,checks")
})

it("each format of the store after the first has one feature", () => {
  const formats = Object.values<FeatureRow>(features).flatMap(({ format }) => format ?? [])
  expect(formats).toEqual(Array.from({ length: storeFormat - 1 }, (_, index) => index + 2))
})

it.each([
  ["0.7.9", false],
  ["0.8.0-rc.1", true],
  ["0.10.0", true],
  ["1.0.0", true],
])("whether a node of %s has a feature of 0.8.0 is %s", (release, expected) => {
  expect(supports(labelled({ "drydock.release": release }), "rollback-label")).toBe(expected)
})

it("an unknown release counts as new, but is not trusted with a format of the store", () => {
  expect([releaseSupports(undefined, "remote-tasks"), releaseSupports(undefined, "history")]).toEqual([true, false])
})

it("a feature that nodes name counts only if this node names it, whatever its release", () => {
  const silent = labelled({ "drydock.release": drydockVersion })
  expect([supports(silent, "keep"), supports(silent, "checks")]).toEqual([false, false])
  const naming = { Features: ["keep"], ...labelled({ "drydock.features": "hooks,checks" }) }
  expect([supports(naming, "keep"), supports(naming, "checks")]).toEqual([true, true])
})
