// What only typed commands need. The rest of the page reaches it through deferred.ts.

export { withProjectKeys } from "../../compose/convert/project/project-keys.ts"
export {
  containerBody,
  endpoints,
  exposedPorts,
  hostConfig,
  seccompProfilePath,
} from "../../compose/engine/container-body.ts"
export { compile } from "../../core/go/template/template.ts"
export { installImport, packVolume } from "../../machine/engine/volume-archives.ts"
export { filesOfArchive } from "../../machine/files/unpacked.ts"
export { cgroupMount, systemMounts } from "../../machine/kernel/system-files.ts"
export { describeOtherWriter, findOtherWriter } from "../../nodes/agent/volumes/writers.ts"
export { layersOf } from "../../nodes/api/backup-layers.ts"
export { exportVolume, importVolume } from "../../nodes/api/volume-archives.ts"
export { commitRenewal, enterCopy, giveToUser, isDisposableCopy } from "../../nodes/engine/kept/copies.ts"
export { applyRelease } from "../../nodes/engine/kept/merge.ts"
export { retime } from "../../nodes/engine/kept/retime.ts"
export { packAside, unpackAside } from "../../nodes/engine/kept/set-aside.ts"
export { mergeStray } from "../../nodes/engine/kept/strays.ts"
export { checkCopy, mayLearnMore } from "../../nodes/engine/kept/writes.ts"
export { explain, plan, rebalance, showCapacity } from "../../nodes/manager/controlapi/planning.ts"
export {
  beginVolumeImport,
  cancelVolumeMove,
  forgetVolume,
  moveVolume,
  setDefaultPolicy,
  useVolume,
} from "../../nodes/manager/controlapi/volumes.ts"
export { why } from "../../nodes/manager/history/why.ts"
export { removedFiles, rollbackTarget, wantedBy } from "../../nodes/manager/stacks/rollback.ts"
export { undoTarget, withManualChanges } from "../../nodes/manager/stacks/undo.ts"
export { undoneSteps } from "../../nodes/manager/stacks/undone-steps.ts"
export { prepareRestore } from "../../nodes/node/backup/restore.ts"
export { startLoader } from "../../nodes/shipping/image-loader.ts"
export { startSweeper } from "../../nodes/shipping/image-sweeper.ts"
export { reviewImages } from "../../nodes/shipping/review.ts"
export { explainTask } from "../../scheduler/explain/explain.ts"
export { planOf } from "../../scheduler/plan/plan.ts"
export { execute, rebalancing } from "../../scheduler/rebalance.ts"
export { downAdvice, missingAdvice, unconfirmedHome, unseenAdvice, useAdvice } from "../../scheduler/volumes/advice.ts"
export { applyImportReport, endImport, importOrder, superviseImport } from "../../scheduler/volumes/imports.ts"
export { applyToMove } from "../../scheduler/volumes/move-reports.ts"
export {
  attemptError,
  beginAttempt,
  commitMove,
  failAttempt,
  finishInstall,
  reasonToLeave,
  retryDelay,
  setMoveState,
  timeLimit,
} from "../../scheduler/volumes/move-steps.ts"
export { sharingOf } from "../../scheduler/volumes/sharing.ts"
export { finishSurvey } from "../../scheduler/volumes/survey.ts"
export { withPlaceholders } from "../../sim/interactive/why-placeholders.ts"
