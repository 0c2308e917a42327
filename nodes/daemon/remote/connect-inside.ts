// A helper process that runs in a container's network namespace. It passes its parent a connection to the first address
// that accepts one. Arguments: the port, then the addresses.
import { Socket } from "node:net"

const [port, ...hosts] = process.argv.slice(2)

function tryNext(): void {
  const host = hosts.shift()
  if (host === undefined) {
    process.stderr.write("nothing listens there", () => process.exit(1))
    return
  }
  // Paused, because a server's greeting would otherwise be read here and lost.
  const socket = new Socket().pause().once("error", tryNext)
  socket.connect({ host, port: Number(port) }, () => process.send?.("socket", socket, () => process.disconnect?.()))
}

tryNext()
