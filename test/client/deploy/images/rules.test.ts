import { describe, expect, it } from "vitest"
import {
  buildRules,
  decide,
  gatherFacts,
  movedTagRules,
  sourceRules,
  versionRules,
} from "../../../../client/deploy/images/rules.ts"
import { pathOfPage, readPage } from "../../../support/manual.ts"

describe("a service with the key build", () => {
  const usual = {
    policyPulls: true,
    wasBuilt: false,
    wasPulled: false,
    isSelected: true,
    noBuild: false,
    registry: "offers",
  } as const
  it.each([
    ["is pulled if its policy says so", {}, "pulled"],
    ["is built without a policy", { policyPulls: false }, "built"],
    ["stays pulled while its registry is down", { wasPulled: true, registry: "unanswered" }, "pulled"],
    ["stays built once it was built", { wasBuilt: true, wasPulled: true }, "still-built"],
    ["is built if no registry has it", { registry: "lacks" }, "unpublished"],
    ["is built if it is new and its registry is down", { registry: "unanswered" }, "unanswered"],
    ["is not built with --no-build", { wasBuilt: true, noBuild: true }, "not-built"],
    ["is still pulled by its policy with --no-build", { noBuild: true }, "pulled"],
    ["is left alone by a deploy of other services", { isSelected: false, noBuild: true }, "built"],
  ] as const)("%s", (_, facts, answer) => expect(decide(buildRules, { ...usual, ...facts })).toBe(answer))
})

describe("an image that the builder has", () => {
  const usual = { neverPulls: false, wasPulled: false, builderHasIt: true, registry: "offers" } as const
  it.each([
    ["is pulled if a registry has it", {}, "pulled"],
    ["is shipped if none has", { registry: "lacks" }, "shipped"],
    ["is copied if its registry is down", { registry: "unanswered" }, "copied"],
    ["stays pulled while its registry is down", { wasPulled: true, registry: "unanswered" }, "pulled"],
    ["is shipped with pull_policy: never", { neverPulls: true, wasPulled: true }, "shipped"],
    ["is left to the nodes if the builder has lost it", { builderHasIt: false, neverPulls: true }, "pulled"],
  ] as const)("%s", (_, facts, answer) => expect(decide(sourceRules, { ...usual, ...facts })).toBe(answer))
})

describe("a service that may have data", () => {
  const usual = {
    copy: "none",
    wantsNew: false,
    isDatabase: false,
    isRegistrySilent: false,
    wasShipped: false,
    isOwn: false,
    isCopyNewer: false,
  } as const
  it.each([
    ["keeps its version", {}, "deployed"],
    ["gets a new one with --pull", { wantsNew: true, isDatabase: true }, "new"],
    [
      "keeps it despite --pull if it is a database whose registry is down",
      { wantsNew: true, isDatabase: true, isRegistrySilent: true },
      "deployed",
    ],
    ["gets the builder's copy of the same version once", { copy: "deployed version" }, "new"],
    ["does not get that copy twice", { copy: "deployed version", wasShipped: true }, "deployed"],
    ["does not get a copy of somebody else's image", { copy: "pulled" }, "deployed"],
    ["gets that with --pull", { copy: "pulled", wantsNew: true }, "new"],
    ["gets a copy of the user's own image", { copy: "pulled", isOwn: true }, "new"],
    ["gets a copy that may have been built", { copy: "built or pulled" }, "new"],
    [
      "does not get such a copy of a database",
      { copy: "built or pulled", isDatabase: true, isCopyNewer: true },
      "deployed",
    ],
    ["gets a newer database that was built", { copy: "built", isDatabase: true, isCopyNewer: true }, "new"],
    ["never gets an older database", { copy: "built", isDatabase: true, wantsNew: true }, "deployed"],
  ] as const)("%s", (_, facts, answer) => expect(decide(versionRules, { ...usual, ...facts })).toBe(answer))

  it.each([
    ["follows the moved tag of the user's own image", { tag: "moved", isOwn: true }, "own"],
    ["does not follow that of another image", { tag: "moved", isOwn: false }, "may have data"],
    ["does not follow it in doubt", { tag: "moved", isOwn: "unknown" }, "unknown"],
    ["stays while the registry is down", { tag: "unanswered", isOwn: true }, "unanswered"],
    ["stays if the tag has not moved", { tag: "unchanged", isOwn: true }, "unchanged"],
  ] as const)("%s", (_, facts, answer) => expect(decide(movedTagRules, facts)).toBe(answer))
})

it.each([
  [false, 1],
  [true, 0],
])("a registry is asked once, and only if its answer matters (pulled before: %s)", async (wasPulled, expected) => {
  let requests = 0
  const registry = async () => {
    requests++
    return "unanswered" as const
  }
  await gatherFacts(sourceRules, { neverPulls: false, wasPulled, builderHasIt: true, registry })
  expect(requests).toBe(expected)
})

it("images.md shows the rules (vitest --update writes them)", async () => {
  const lists = { build: buildRules, source: sourceRules, version: versionRules, "moved tag": movedTagRules }
  let page = readPage("images")
  for (const [name, rules] of Object.entries(lists)) {
    const place = new RegExp(`(?<=<!-- rules: ${name} -->\n).*?(?=<!-- end)`, "s")
    const lines = rules.map(({ sentence }, index) => `${index + 1}. ${sentence}`)
    expect(page).toMatch(place)
    page = page.replace(place, () => `\n${lines.join("\n")}\n\n`)
  }
  await expect(page).toMatchFileSnapshot(pathOfPage("images"))
})
