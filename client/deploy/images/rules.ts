/*
 * Which image a service gets. A deploy asks up to four questions, and for each the first row that fits gives the answer:
 *
 * 1. `build`: a service with the key build is built, unless its policy or --no-build asks for the published image.
 * 2. `source`: nodes pull any other image, unless only the builder can provide it. Then it is shipped.
 * 3. `version`: where there may be data, an unchanged tag keeps its deployed version, unless the user asks for a new one.
 *    Even then, a database never takes a version that may be older. `held-tags.ts` says which services may have data.
 * 4. `movedTag`: the user's own application follows its tag all the same.
 *
 * An image is the user's own if it needs their login and declares no VOLUME. While its registry does not answer, being
 * logged in stands for needing that, and a copy that may have been built on the builder counts too.
 *
 * The manual's lists are generated from these rows.
 */

import { InvariantViolation } from "../../../core/errors.ts"

export interface Rule<Facts, Answer> {
  /** The facts that must hold. A fact is looked up only if those before it fit, so costly ones come last. */
  readonly if: Partial<Facts>
  readonly answer: Answer
  /** The rule as the manual states it. */
  readonly sentence: string
}

/**
 * What a registry reports about an image. For `buildRules`, `lacks` also covers an image that is not offered for the
 * nodes' platform.
 */
type RegistryAnswer = "offers" | "lacks" | "unanswered"

/**
 * Why a service with the key `build` is or is not built.
 *
 * - `pulled`: its pull policy asks for the published image.
 * - `not-built`: because of --no-build, for this deploy only.
 * - `unpublished`: built in spite of its policy, because no registry has the image.
 * - `unanswered`: built in spite of its policy, because its registry did not answer.
 * - `still-built`: built in spite of its policy, because its last deploy built it.
 */
export type BuildChoice = "pulled" | "not-built" | "unpublished" | "unanswered" | "still-built"

/**
 * The facts about all services that name one image. They are decided together, so that a migration has the same code as
 * its application.
 */
export interface BuildFacts {
  readonly policyPulls: boolean
  readonly wasBuilt: boolean
  readonly wasPulled: boolean
  /** Whether this deploy includes one of the services that name the image. */
  readonly isSelected: boolean
  readonly noBuild: boolean
  readonly registry: RegistryAnswer
}

export const buildRules: ReadonlyArray<Rule<BuildFacts, BuildChoice | "built">> = [
  // A registry that is down for a moment must not turn a pulled service into a built one.
  {
    if: { policyPulls: true, wasBuilt: false, wasPulled: true },
    answer: "pulled",
    sentence: "With `pull_policy: always` or `missing`, a service that was pulled at its last deploy is pulled again.",
  },
  {
    if: { policyPulls: true, wasBuilt: false, isSelected: true, registry: "offers" },
    answer: "pulled",
    sentence: "With such a policy, a new service is pulled if a registry offers its image for your nodes.",
  },
  {
    if: { noBuild: true, isSelected: true },
    answer: "not-built",
    sentence: "With `--no-build`, the service is treated as if it had no `build`, for this deploy only.",
  },
  { if: { policyPulls: false }, answer: "built", sentence: "Without such a policy, the service is built." },
  // The registry's image may be older than the sources from which the service was last built.
  {
    if: { wasBuilt: true },
    answer: "still-built",
    sentence: "A service that was built at its last deploy is built again, in spite of its policy.",
  },
  {
    if: { isSelected: false },
    answer: "built",
    sentence: "A service that the deploy does not include stays as it is.",
  },
  {
    if: { registry: "lacks" },
    answer: "unpublished",
    sentence: "If no registry offers the image, the service is built.",
  },
  { if: {}, answer: "unanswered", sentence: "If its registry does not answer, the service is built." },
]

export interface SourceFacts {
  readonly neverPulls: boolean
  /** Whether a deployed service has got this image from a registry. */
  readonly wasPulled: boolean
  readonly builderHasIt: boolean
  readonly registry: RegistryAnswer
}

/**
 * The rules for where an image comes from. `copied` means that the builder's copy is shipped instead of the registry's
 * image, and may be any version of it.
 */
export const sourceRules: ReadonlyArray<Rule<SourceFacts, "pulled" | "shipped" | "copied">> = [
  // A registry that is down for a moment must not restart a service.
  {
    if: { neverPulls: false, wasPulled: true },
    answer: "pulled",
    sentence: "An image that a deployed service has pulled is pulled again, unless `pull_policy` is `never`.",
  },
  { if: { builderHasIt: false }, answer: "pulled", sentence: "An image that the builder does not have is pulled." },
  {
    if: { neverPulls: true },
    answer: "shipped",
    sentence: "With `pull_policy: never`, the builder's image is shipped.",
  },
  { if: { registry: "offers" }, answer: "pulled", sentence: "If a registry offers the image, it is pulled." },
  { if: { registry: "lacks" }, answer: "shipped", sentence: "If no registry has the image, it is shipped." },
  {
    if: {},
    answer: "copied",
    sentence: "If its registry does not answer, the builder's copy is shipped in its place.",
  },
]

export interface VersionFacts {
  /** Whether the user asks for a new version, with --pull or pull_policy: always. */
  readonly wantsNew: boolean
  readonly isDatabase: boolean
  readonly isRegistrySilent: boolean
  /** The builder's copy, if the source is `copied`. containerd's store cannot tell a built image from a pulled one. */
  readonly copy: "none" | "deployed version" | "built" | "pulled" | "built or pulled"
  readonly wasShipped: boolean
  readonly isOwn: boolean
  readonly isCopyNewer: boolean
}

export const versionRules: ReadonlyArray<Rule<VersionFacts, "deployed" | "new">> = [
  {
    if: { copy: "none", wantsNew: false },
    answer: "deployed",
    sentence: "A pulled image keeps its deployed version, unless you ask for a new one.",
  },
  {
    if: { copy: "none", isDatabase: true, isRegistrySilent: true },
    answer: "deployed",
    sentence: "Even if you ask, a pulled database keeps its deployed version while its registry does not answer.",
  },
  { if: { copy: "none" }, answer: "new", sentence: "If you ask, any other pulled image gets the registry's version." },
  {
    if: { copy: "deployed version", wasShipped: true },
    answer: "deployed",
    sentence: "If the builder's copy is the deployed version, and was shipped before, nothing changes.",
  },
  // Nodes without a network get this version only from the builder.
  {
    if: { copy: "deployed version" },
    answer: "new",
    sentence: "If that copy was not shipped before, it is shipped now, for nodes that cannot pull.",
  },
  {
    if: { copy: "pulled", wantsNew: false, isOwn: false },
    answer: "deployed",
    sentence:
      "A copy that the builder has pulled does not replace the deployed version, unless it is your own image or you ask for a new version.",
  },
  {
    if: { copy: "built or pulled", wantsNew: false, isDatabase: true },
    answer: "deployed",
    sentence:
      "Neither does a database's copy in containerd's image store, which cannot tell a built image from a pulled one, unless you ask for a new version.",
  },
  {
    if: { isDatabase: true, isCopyNewer: false },
    answer: "deployed",
    sentence: "A database never takes a copy that is not known to be newer than its deployed version.",
  },
  { if: {}, answer: "new", sentence: "In any other case, the service gets the builder's copy." },
]

export interface MovedTagFacts {
  readonly tag: "unanswered" | "unchanged" | "moved"
  /**
   * Whether the image is the user's own. It is "unknown" if it needs the login, and no node can say whether it declares
   * a VOLUME.
   */
  readonly isOwn: boolean | "unknown"
}

export type TagAnswer = "unanswered" | "unchanged" | "own" | "may have data" | "unknown"

export const movedTagRules: ReadonlyArray<Rule<MovedTagFacts, TagAnswer>> = [
  {
    if: { tag: "unanswered" },
    answer: "unanswered",
    sentence: "If the registry does not respond within 20 s, the service keeps its version, with a notice.",
  },
  {
    if: { tag: "unchanged" },
    answer: "unchanged",
    sentence: "If the tag has not moved, the service keeps its version.",
  },
  {
    if: { isOwn: true },
    answer: "own",
    sentence: "If the image is your own, the service gets the registry's version.",
  },
  {
    if: { isOwn: "unknown" },
    answer: "unknown",
    sentence:
      "If the image needs your login, but the nodes that have it are down, nobody can check it for a `VOLUME`. The service keeps its version, with a notice.",
  },
  {
    if: {},
    answer: "may have data",
    sentence: "Any other image keeps its version, with a notice that the tag has moved.",
  },
]

/** The answer of the first row that fits. */
export function decide<Facts, Answer>(rules: ReadonlyArray<Rule<Facts, Answer>>, facts: Partial<Facts>): Answer {
  const rule = rules.find((row) => namesIn(row.if).every((name) => facts[name] === row.if[name]))
  if (rule === undefined) throw new InvariantViolation("the last rule for an image has to fit any facts")
  return rule.answer
}

/** Each fact, or a function that asks a registry or an engine for it. */
export type FactSources<Facts> = { readonly [Name in keyof Facts]: Facts[Name] | (() => Promise<Facts[Name]>) }

/** The facts on which the answer depends. Each request is sent once, and only if it matters. */
export async function gatherFacts<Facts, Answer>(
  rules: ReadonlyArray<Rule<Facts, Answer>>,
  sources: FactSources<NoInfer<Facts>>,
): Promise<Partial<Facts>> {
  const facts: Partial<Facts> = {}
  const fits = async (wanted: Partial<Facts>): Promise<boolean> => {
    for (const name of namesIn(wanted)) {
      const source: unknown = sources[name]
      facts[name] ??= typeof source === "function" ? await source() : source
      if (facts[name] !== wanted[name]) return false
    }
    return true
  }
  for (const rule of rules) if (await fits(rule.if)) break
  return facts
}

const namesIn = <Facts>(facts: Partial<Facts>): ReadonlyArray<keyof Facts> => Object.keys(facts) as Array<keyof Facts>
