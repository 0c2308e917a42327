// bcrypt is native, and bcryptjs takes the interpreter many seconds for a hash. So new hashes get the least cost; they are right all the same.
const bcrypt = require("bcryptjs")
const { withCallback } = require("internal/system")

const genSaltSync = () => bcrypt.genSaltSync(4)
const hashSync = (text, salt) => bcrypt.hashSync(text, typeof salt === "string" ? salt : genSaltSync())

/** With a callback, or as a promise. */
const later =
  (run) =>
  (...args) =>
    typeof args.at(-1) === "function" ? withCallback(run)(...args) : Promise.resolve().then(() => run(...args))

const { compareSync, getRounds } = bcrypt
module.exports = {
  genSaltSync,
  hashSync,
  compareSync,
  getRounds,
  genSalt: later(genSaltSync),
  hash: later(hashSync),
  compare: later(compareSync),
}
