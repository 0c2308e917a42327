// `node --import tsx` only loads it.
require("internal/typescript").register({ isLenient: true })
module.exports = require("packages/ts-node@10")
