const token = require("fs").readFileSync("/run/secrets/token", "utf8").trim()

require("http").createServer((request, response) => response.end(`${token.length}\n`)).listen(3000)
