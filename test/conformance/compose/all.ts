import { changes } from "./changes.ts"
import { commands } from "./commands.ts"
import { containers } from "./containers.ts"
import { corrections } from "./corrections.ts"
import { dependencies } from "./dependencies.ts"
import { foreground } from "./foreground.ts"
import { lifecycle } from "./lifecycle.ts"
import { references } from "./references.ts"
import type { Scenario } from "./scenario.ts"
import { selection } from "./selection.ts"
import { sources } from "./sources.ts"

export const scenarios: ReadonlyArray<Scenario> = [
  ...lifecycle,
  ...changes,
  ...dependencies,
  ...containers,
  ...commands,
  ...sources,
  ...selection,
  ...references,
  ...foreground,
  ...corrections,
]
