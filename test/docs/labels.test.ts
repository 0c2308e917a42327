import { expect, it } from "vitest"
import type { Labels } from "../../core/model/common.ts"
import { labelWarnings } from "../../core/model/labels/label-warnings.ts"
import { spellingOf, userLabels } from "../../core/model/labels/user-labels.ts"

const warningsOf = (Labels: Labels, ofContainer: Labels = {}): string =>
  labelWarnings({ Name: "web", Labels, TaskTemplate: { ContainerSpec: { Labels: ofContainer } } }).join("\n")

it("docs/reference/labels.md lists every label (vitest --update writes it)", async () => {
  const rows = userLabels.map((label) => {
    const places = label.places.map((place) => `\`${place}\``).join(" or ")
    return `| \`${spellingOf(label)}\` | ${label.values.text.replaceAll('"', "")} | ${places} | ${label.meaning} |`
  })
  await expect(`# Labels

This page is generated from the source. A deploy refuses a wrong value, place or spelling, or warns of it.

| label | values | place | meaning |
|---|---|---|---|
${rows.join("\n")}
`).toMatchFileSnapshot("../../docs/reference/labels.md")
})

it.each(
  Object.entries({
    "drydock.check": [
      "drydock.checks",
      "drydock.check ",
      "Drydock.Check",
      "drydock_check",
      "drydockcheck",
      "dry-dock.check",
      "drydok.check",
      "drydock.chekc",
      "com.drydock.check",
      "drydock.check=true",
      "drydock.check: true",
      "drydock.check.enabled",
      "drydock.healthcheck",
    ],
    "drydock.check.timeout": ["drydock.check-timeout", "drydock.checks.timeout", "drydock.timeout"],
    "drydock.together.KEY": ["drydock.together", "drydock.togther.db"],
    "drydock.share": ["drydock.shared"],
    "drydock.rotate-logs": ["drydock.rotate_log"],
  }),
)("near misses of %s get its spelling", (name, keys) => {
  for (const key of keys) expect(warningsOf({ [key]: "true" }), key).toContain(`did you mean ${name}?`)
})

it("a wrong place, a wrong value and a timeout without a check get a warning", () => {
  expect(warningsOf({}, { "drydock.together.a": "true" })).toContain("belongs in deploy.labels")
  expect(warningsOf({ "drydock.share": "yes" })).toContain("must be true or false")
  expect(warningsOf({ "drydock.check.timeout": "1m" })).toContain("without drydock.check")
})

it("the labels of other tools and those that a deploy writes get none", () => {
  const own = [
    "check.kind",
    "check.failure-action",
    "checkout-owner",
    "in-place",
    "shared-path",
    "keep",
    "hooks",
    "path:/mnt/share",
    "data-folder./volume",
    "closed-network:check",
    "create-path:/check",
  ]
  for (const key of ["check", "traefik.http.services.drydock.healthcheck", ...own.map((name) => `drydock.${name}`)])
    expect(warningsOf({ [key]: "true" })).toBe("")
})
