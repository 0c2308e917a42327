/** The tests in these folders are skipped where SQLite is missing, except in CI. */
export const sqliteFolders = ["test/raft/storage/sqlite/", "test/nodes/manager/storage/"]
