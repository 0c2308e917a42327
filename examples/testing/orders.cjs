// PUT /orders/ID adds an order to a set in Redis, and GET /orders lists them.
const http = require("node:http")
const net = require("node:net")

/** Sends one command to Redis, and resolves with the numbers in its reply. */
function askRedis(command) {
  return new Promise((resolve, reject) => {
    let reply = ""
    const socket = net.connect(6379, "redis").on("error", reject)
    socket.on("data", (data) => {
      reply += data
    })
    // QUIT is answered last, so a reply without its OK is incomplete.
    socket.on("end", () => (/^[:*].*\+OK\r\n$/s.test(reply) ? resolve(reply.match(/^\d+/gm) ?? []) : reject()))
    socket.write(`${command}\r\nQUIT\r\n`)
  })
}

const server = http.createServer(({ method, url }, response) => {
  const id = Number(url.split("/").at(-1))
  askRedis(method === "PUT" ? `SADD orders ${id}` : "SMEMBERS orders").then(
    (orders) => response.end(JSON.stringify(orders)),
    () => response.writeHead(503).end(),
  )
})
server.listen(80)
