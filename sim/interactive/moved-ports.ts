// Published ports that need root on the user's machine, and that the simulation opens under another number.

import type { WhyStatement } from "../../nodes/protocol/history.ts"

/** The port that is tried first in the place of one that needs root: 8080 for 80, and 8443 for 443. */
export const substituteFor = (port: number): number => 8_000 + port

export const describeMovedPort = (port: number, local: number): string =>
  `Port ${port} needs root on this machine, so it is open at 127.0.0.1:${local}`

/** What `why` says about those of `ports` that were opened under another number. */
export const movedPortStatements = (
  moved: ReadonlyMap<number, number>,
  ports: ReadonlyArray<number | undefined>,
): ReadonlyArray<WhyStatement> =>
  [...moved]
    .filter(([port]) => ports.includes(port))
    .map(([Published, Local]) => ({
      What: describeMovedPort(Published, Local),
      Level: "info",
      Depth: 0,
      MovedPort: { Published, Local },
    }))
