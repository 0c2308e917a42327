// Apart from zlib, which most servers load and few use: fflate computes its tables when it is loaded.
module.exports = require("fflate/browser")
