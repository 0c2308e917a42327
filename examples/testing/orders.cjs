// PUT /orders/ID adds an order to a set in Redis, and GET /orders lists them.
const http = require("node:http")
const Redis = require("ioredis")

const redis = new Redis({ host: "redis" }).on("error", () => {})

async function answer({ method, url }) {
  return method === "PUT" ? redis.sadd("orders", url.split("/").at(-1)) : redis.smembers("orders")
}

http
  .createServer((request, response) =>
    answer(request).then(
      (result) => response.end(JSON.stringify(result)),
      () => response.writeHead(503).end(),
    ),
  )
  .listen(80)
