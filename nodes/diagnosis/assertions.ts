import { minutes, toRfc3339 } from "../../core/instant.ts"
import type { AssertionSubject } from "../../core/model/cluster.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, named } from "./facts.ts"

const shown_ms = minutes(24 * 60)

/** The assertions that have failed on a leader lately. */
export function assertionProblems({ reader, now }: ClusterFacts): ReadonlyArray<Problem> {
  const failures = [...reader.all("clusters")].flatMap(({ FailedAssertions = [] }) => FailedAssertions)
  return failures
    .filter(({ At }) => now - At < shown_ms)
    .map(({ Subject, Message, At }) => ({
      ...about("assertion", named(Subject.Kind, Subject.Name), Message),
      Level: "warning",
      Cause: `an assertion has failed for ${Subject.Kind === "cluster" ? "" : `${Subject.Kind} `}${Subject.Name}: ${Message}`,
      Evidence: [
        `at ${toRfc3339(At)}. The leader discards such a change, unless a rollback or a cancelled move needs it`,
      ],
      Services: servicesOf(reader, Subject),
      Advice: "this is a bug in Drydock: please report it, with the leader's log",
    }))
}

function servicesOf(reader: Reader, { Kind, Name }: AssertionSubject): ReadonlyArray<string> {
  if (Kind === "stack") return reader.find("services", "stack", Name).map(({ Spec }) => Spec.Name)
  if (Kind === "volume") return reader.get("volumes", Name)?.Users.map(({ Service }) => Service) ?? []
  return []
}
