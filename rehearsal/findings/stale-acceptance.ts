import { namesOf, type Rule } from "./rule.ts"

export const staleAcceptance: Rule<{ readonly finding: string; readonly until?: string }> = {
  id: "stale-acceptance",
  severity: "hardening",
  page: {
    title: "An accepted finding has expired or no longer occurs",
    scenario:
      "An entry under `accept` is past its `until`, or names a finding that the service no longer has. It would hide that finding if it came back.",
    remedy: "Remove the entry, or give it a new date.",
    example:
      "services: { app: { image: nginx:1.27 } }, x-rehearsal: { accept: [ { finding: loses-volume, service: app, reason: only a cache } ] }",
  },
  // This finding depends on all the others, so ../excuses.ts creates it.
  find: () => undefined,
  words: ({ facts: { finding, until } }, group) => ({
    text:
      until === undefined
        ? `${finding} is accepted for ${namesOf(group)}, and no longer applies: remove the entry`
        : `${finding} was accepted for ${namesOf(group)} until ${until}`,
  }),
}
