import { badReleaseStays } from "./bad-release-stays.ts"
import { boundToNode } from "./bound-to-node.ts"
import { changesName } from "./changes-name.ts"
import { hidesClientAddress, idleConnections, resolvesOnce, startsTooEarly } from "./connections.ts"
import { changesData, deployRefused, fixedName } from "./deployment.ts"
import { ambiguousHost, waitsForName } from "./discovery.ts"
import { doesNotReturn } from "./does-not-return.ts"
import { doesNotStart } from "./does-not-start.ts"
import { endsWithReboot } from "./ends-with-reboot.ts"
import { failsInUpdates } from "./fails-in-updates.ts"
import { floatingVersion } from "./floating-version.ts"
import { hasNoVolume } from "./has-no-volume.ts"
import { jobRepeats } from "./job-repeats.ts"
import { listensOnLoopback } from "./listens-on-loopback.ts"
import { losesVolume } from "./loses-volume.ts"
import { misplacedLabels } from "./misplaced-labels.ts"
import { callsLocalhost, noCommonNetwork, unknownHost } from "./names.ts"
import { needsHostPath } from "./needs-host-path.ts"
import { needsManager } from "./needs-manager.ts"
import { noHealthCheck } from "./no-health-check.ts"
import { noRoute } from "./no-route.ts"
import { oneNode } from "./one-node.ts"
import { outdatedSetting } from "./outdated-setting.ts"
import { overlappingWriters } from "./overlapping-writers.ts"
import type { Rule } from "./rule.ts"
import { brokenCommand, missingSetting, staleFiles, unwritableFolder, wrongValue } from "./settings.ts"
import { sharedData } from "./shared-data.ts"
import { splitVolume } from "./split-volume.ts"
import { spreadData } from "./spread-data.ts"
import { staleAcceptance } from "./stale-acceptance.ts"
import { drydockOnly, exposedPort, ignoredDocument, ignoredKey, noQuorumRule, unboundedLogs } from "./target.ts"
import { tooLittleMemory } from "./too-little-memory.ts"
import { updateHangs } from "./update-hangs.ts"
import { wrongPort } from "./wrong-port.ts"

/** All rules, sorted by severity. Reports use this order for findings that otherwise rank the same. */
export const rules: ReadonlyArray<Rule> = [
  deployRefused,
  doesNotStart,
  noCommonNetwork,
  unknownHost,
  callsLocalhost,
  waitsForName,
  ambiguousHost,
  wrongPort,
  listensOnLoopback,
  noRoute,
  misplacedLabels,
  outdatedSetting,
  brokenCommand,
  missingSetting,
  wrongValue,
  tooLittleMemory,
  ignoredDocument,
  ignoredKey,
  needsManager,
  splitVolume,
  unwritableFolder,
  staleFiles,
  hidesClientAddress,
  fixedName,
  changesData,
  hasNoVolume,
  changesName,
  overlappingWriters,
  sharedData,
  spreadData,
  losesVolume,
  exposedPort,
  noQuorumRule,
  updateHangs,
  doesNotReturn,
  endsWithReboot,
  jobRepeats,
  floatingVersion,
  startsTooEarly,
  resolvesOnce,
  needsHostPath,
  failsInUpdates,
  oneNode,
  idleConnections,
  drydockOnly,
  boundToNode,
  badReleaseStays,
  noHealthCheck,
  unboundedLogs,
  staleAcceptance,
]

export function ruleOf(id: string): Rule {
  const rule = rules.find((one) => one.id === id)
  if (rule === undefined) throw new Error(`there is no rule ${id}`)
  return rule
}
