module.exports = require("packages/bcrypt@6")
