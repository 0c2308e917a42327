// As `nodes/api/drydock/backups.ts` has it, which is loaded later.

import type * as Backups from "../../nodes/api/drydock/backups.ts"
import { later } from "./later.ts"

export const listBackup: typeof Backups.listBackup = (...args) => later().backups.listBackup(...args)
export const exportCopies: typeof Backups.exportCopies = (...args) => later().backups.exportCopies(...args)
export const planBackupRestore: typeof Backups.planBackupRestore = (...args) =>
  later().backups.planBackupRestore(...args)
export const stageCopy: typeof Backups.stageCopy = (...args) => later().backups.stageCopy(...args)
export const installCopies: typeof Backups.installCopies = (...args) => later().backups.installCopies(...args)
