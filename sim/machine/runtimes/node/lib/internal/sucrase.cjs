module.exports = require("sucrase")
