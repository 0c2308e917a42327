// A helper process that runs in the DNS server's network namespace. It creates the sockets, passes them to its parent
// and exits. A socket stays in the namespace where it was created, even in another process.
import { createSocket } from "node:dgram"
import { createServer } from "node:net"

const port = 53
/** Resolves when the parent holds a reference to the namespace. This process must not exit before that. */
const taken = new Promise((resolve) => process.once("message", resolve))
process.once("disconnect", () => process.exit())
// The parent may have exited before the listener above was added, and the event is not repeated.
if (!process.connected) process.exit()
const fail = (error: Error): void => {
  process.stderr.write(error.message)
  process.exit(1)
}
const udp = createSocket("udp4").on("error", fail)
udp.bind(port, "0.0.0.0", () => {
  const tcp = createServer().on("error", fail)
  tcp.listen(port, "0.0.0.0", () => {
    process.send?.("udp", udp, () => process.send?.("tcp", tcp, () => void taken.then(() => process.exit())))
  })
})
