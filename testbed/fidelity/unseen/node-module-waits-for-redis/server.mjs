import { once } from "node:events"
import { createServer } from "node:http"
import { connect } from "node:net"
import { setTimeout as sleep } from "node:timers/promises"

const { hostname, port } = new URL(process.env.REDIS_URL)
for (;;) {
  try {
    const socket = connect(Number(port), hostname)
    await once(socket, "connect")
    socket.end()
    break
  } catch {
    await sleep(1000)
  }
}
const price = new Intl.NumberFormat("en-US", { style: "currency", currency: "USD" })
createServer((request, response) => response.end(`${price.format(1200)}\n`)).listen(3000)
