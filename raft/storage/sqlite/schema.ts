import type { Database } from "./database.ts"

/** Version of the tables, in SQLite's user_version. */
export const schemaVersion = 2

// raft_state: one row with the hard state and the extent of the other tables, checksummed over all its columns. `saves`
// counts transactions. `applied_index` is the last entry that is applied in the application's own tables.
// raft_log: one row for entries that were saved together. It holds a frame of the codec, with their indexes, terms and
// a checksum, which may be encrypted (sealing.ts). Entries before the first_index of raft_state are ignored: they share
// a row with later ones, or are not deleted yet.
// raft_snapshot: at most one row, with the metadata as a frame, and the data with its checksum as stored. Large data is
// in raft_snapshot_parts instead, from first_part to last_part. Other parts belong to a former or an incomplete
// snapshot.
// raft_seal: one row once anything is encrypted. It holds a known text, encrypted, which tells a wrong key from damage.
/** The tables of version 1, to which `migrations` are then applied. */
const tables = `
  CREATE TABLE raft_state (
    id INTEGER PRIMARY KEY CHECK (id = 1),
    saves INTEGER NOT NULL,
    term INTEGER NOT NULL,
    vote INTEGER NOT NULL,
    commit_index INTEGER NOT NULL,
    first_index INTEGER NOT NULL,
    last_index INTEGER NOT NULL,
    snapshot_index INTEGER NOT NULL,
    applied_index INTEGER NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT;
  CREATE TABLE raft_log (
    first_index INTEGER PRIMARY KEY, last_index INTEGER NOT NULL, entries BLOB NOT NULL
  ) STRICT;
  CREATE TABLE raft_snapshot (
    id INTEGER PRIMARY KEY CHECK (id = 1),
    metadata BLOB NOT NULL,
    data_checksum INTEGER NOT NULL,
    sealed INTEGER NOT NULL,
    data BLOB NOT NULL
  ) STRICT;
  CREATE TABLE raft_seal (id INTEGER PRIMARY KEY CHECK (id = 1), box BLOB NOT NULL) STRICT;
`

/** The SQL that upgrades the tables from each version to the next. */
const migrations: ReadonlyMap<number, string> = new Map([
  [
    1,
    `ALTER TABLE raft_snapshot ADD COLUMN first_part INTEGER NOT NULL DEFAULT 0;
     ALTER TABLE raft_snapshot ADD COLUMN last_part INTEGER NOT NULL DEFAULT 0;
     CREATE TABLE raft_snapshot_parts (id INTEGER PRIMARY KEY, checksum INTEGER NOT NULL, data BLOB NOT NULL) STRICT;`,
  ],
])

/** Creates the tables in a new database, and brings older ones up to date. Returns the version that was found, 0 for a new one. */
export function migrate(database: Database): number {
  // Take the write lock even if nothing changes: it is better to be refused now than at the first vote.
  return database
    .transaction(() => {
      const found = Number(database.pragma("user_version", { simple: true }))
      if (found === 0) database.exec(tables)
      for (let version = Math.max(found, 1); version < schemaVersion; version++) {
        database.exec(migrations.get(version) ?? "")
      }
      if (found < schemaVersion) database.pragma(`user_version = ${schemaVersion}`)
      return found
    })
    .immediate()
}
