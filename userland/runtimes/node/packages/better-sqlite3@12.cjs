const { callable } = require("internal/system")

module.exports = callable(
  class Database extends require("node:sqlite").DatabaseSync {
    pragma(text) {
      return this.prepare(`pragma ${text}`).all()
    }

    transaction(run) {
      return (...args) => {
        this.exec("begin")
        try {
          const result = run(...args)
          this.exec("commit")
          return result
        } finally {
          this.exec("rollback")
        }
      }
    }
  },
)
