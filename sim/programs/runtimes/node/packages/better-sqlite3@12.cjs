const { callable } = require("internal/system")

module.exports = callable(
  class Database extends require("node:sqlite").DatabaseSync {
    pragma(text, { simple } = {}) {
      const rows = this.prepare(`pragma ${text}`).all()
      return simple ? Object.values(rows[0] ?? {})[0] : rows
    }

    transaction(run) {
      return (...args) => {
        // Unlike BEGIN, savepoints can be nested.
        this.exec("savepoint own")
        try {
          return run(...args)
        } catch (error) {
          this.exec("rollback to own")
          throw error
        } finally {
          this.exec("release own")
        }
      }
    }
  },
)
