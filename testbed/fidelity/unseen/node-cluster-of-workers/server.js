const cluster = require("node:cluster")
const http = require("node:http")

if (cluster.isPrimary) {
  cluster.fork()
  cluster.fork()
} else {
  http.createServer((request, response) => response.end("Hello\n")).listen(3000)
}
