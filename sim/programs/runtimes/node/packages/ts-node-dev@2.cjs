module.exports = require("packages/ts-node@10")
