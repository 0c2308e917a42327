const { callable } = require("internal/system")

module.exports = callable(
  class Database extends require("node:sqlite").DatabaseSync {
    pragma() {
      return []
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
