// What the commands `backup` and `restore` exchange with a manager.

import * as Schema from "effect/Schema"
import { copyScopes } from "../../core/model/data/backup.ts"
import { isFolderName } from "../../core/model/data/folders.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import type { ListedCopy } from "../../scheduler/data/backups/inventory.ts"

export interface BackupListing {
  /** The cluster's time, in milliseconds. */
  readonly Now: number
  readonly Copies: ReadonlyArray<ListedCopy>
}

const Flag = Schema.optional(Schema.Literal(true))

/** The fields of a `DataCopy`. */
export const copyFields = {
  Name: Schema.String,
  NodeID: Schema.String,
  Node: Schema.String,
  Scope: Schema.Literals(copyScopes),
  Mounts: Schema.Array(
    Schema.Struct({
      Service: Schema.String,
      Stack: Schema.optional(Schema.String),
      Slot: Schema.optional(Schema.Int),
      Target: Schema.String,
    }),
  ),
  Identity: Schema.optional(Schema.String),
  IsFile: Flag,
  IsEmpty: Flag,
}

const Archive = Schema.Struct({ File: Schema.String, ...copyFields })

export const ExportBody = Schema.Struct({
  NodeID: Schema.String,
  Copies: Schema.Array(Schema.Struct({ Name: copyFields.Name, Scope: copyFields.Scope })),
})

/** A `RestoreRequest`, whose nodes may still be given by name. */
export const PlanBody = Schema.Struct({
  BackupAt: Schema.Finite,
  Archives: Schema.Array(Archive),
  Nodes: Schema.Record(Schema.String, Schema.String),
  Replace: Schema.Boolean,
  IsNamed: Schema.Boolean,
})

export const InstallBody = Schema.Struct({
  BackupAt: Schema.Finite,
  NodeID: Schema.String,
  /** Each archive, with the response to its upload. */
  Staged: Schema.Array(
    Schema.Struct({ Archive, ID: Schema.String.check(Schema.isPattern(/^\w+$/)), Volume: Schema.String }),
  ),
})

/** The name from which that of a staged volume is made. A volume's name cannot contain a path. */
export const stagingBase = (name: string): string => (isFolderName(name) ? `folder-${pathKey(name)}` : name)
