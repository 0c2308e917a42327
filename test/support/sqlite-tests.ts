/** These folders and files are skipped where SQLite is missing, except in CI. */
export const sqliteTests = ["test/raft/storage/sqlite/", "test/nodes/manager/storage/", "test/releases/locked.test.ts"]
