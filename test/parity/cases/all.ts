import type { Case } from "../case.ts"
import { fileCases } from "./files.ts"
import { lifecycleCases } from "./lifecycle.ts"
import { networkCases } from "./networks.ts"
import { processCases } from "./process.ts"
import { templateCases } from "./templates.ts"

/** Derived from what moby's daemon/cluster/executor/container and swarmkit's template package do with a service. */
export const cases: ReadonlyArray<Case> = [
  ...lifecycleCases,
  ...networkCases,
  ...processCases,
  ...fileCases,
  ...templateCases,
]

export const secrets: Readonly<Record<string, string | Buffer>> = {
  password: "hunter2",
  key: "sesame",
  binary: Buffer.from([0, 0xff, 0xc3, 0x28, 0x0a]),
  script: "#!/bin/sh\necho executed\n",
}

export const configs: Readonly<Record<string, string>> = {
  colour: "blue",
  start: "#!/bin/sh\nexec sleep 1d\n",
}
