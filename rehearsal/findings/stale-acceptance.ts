import type { Rule } from "./rule.ts"

export const staleAcceptance: Rule<{ readonly finding: string; readonly until?: string }> = {
  id: "stale-acceptance",
  page: {
    title: "An acceptance has ended",
    scenario:
      "An entry under `accept` names a finding that the service no longer has, or its `until` has passed. Left there, it would hide the finding when it comes back.",
    remedy: "Remove the entry, or give it a new date.",
    example: `
services:
  app:
    image: nginx:1.27
x-rehearsal:
  accept: [{ finding: loses-volume, service: app, reason: only a cache }]`,
    atHome: [],
  },
  // It follows from all other findings: see ../gate.ts.
  find: () => undefined,
  words: ({ service, facts: { finding, until } }) => ({
    text:
      until === undefined
        ? `${finding} is accepted for ${service}, and no longer applies: remove the entry`
        : `${finding} was accepted for ${service} until ${until}`,
  }),
}
