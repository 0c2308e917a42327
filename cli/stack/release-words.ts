// Describes a release, for the history and the screen.

import { descope, type Release } from "../../core/model/stack.ts"
import { listed } from "../watch/words.ts"

export const actionOf = ({ Action, Restores }: Release): string => (Restores ? `rollback to ${Restores}` : Action)

export const outcomeOf = ({ Outcome }: Release): string => Outcome?.State ?? ""

export const shortCommit = ({ Commit = "" }: Release): string => Commit.replace(/^([0-9a-f]{7})[0-9a-f]{33,}/, "$1")

export const userOf = ({ Undoes, User, By }: Release): string =>
  Undoes ? "(automatic)" : (User ?? By?.Name ?? By?.Address ?? By?.Via ?? "")

/** Describes what a release has changed. `noteOn` returns what to add to a service's name. */
export function changesOf(stack: string, release: Release, noteOn: (name: string) => string = () => ""): string {
  if (release.Action === "found") return "as other commands had left it"
  const groups = Object.entries({ created: release.Created, updated: release.Updated, removed: release.Removed })
  const parts = groups
    .filter(([, names]) => names.length > 0)
    .map(
      ([verb, names]) =>
        `${verb} ${listed(
          names.map((name) => descope(stack, name) + noteOn(name)),
          4,
        )}`,
    )
  const changes = parts.join("; ") || "no service changed"
  return release.SkippedChecks ? `checks skipped; ${changes}` : changes
}
