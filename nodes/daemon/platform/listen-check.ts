import { createServer } from "node:net"
import { getSystemErrorMap } from "node:util"
import { type HostPort, showHostPort } from "../config.ts"

/** The end of the error for an address that this host does not have. */
export const notOwnAddress = "cannot assign requested address"

/** Tries to listen on an address. Returns the error in the words of Go's net package, or undefined. */
export const listenError = (where: HostPort): Promise<string | undefined> =>
  new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy())
    server.once("error", (error: NodeJS.ErrnoException) =>
      resolve(`listen tcp ${showHostPort(where)}: bind: ${reason(error)}`),
    )
    server.listen({ ...where, exclusive: true }, () => server.close(() => resolve(undefined)))
  })

/** The text of a listen error. For EADDRNOTAVAIL it is Linux's wording, which differs from libuv's. */
function reason({ code, errno, message }: NodeJS.ErrnoException): string {
  if (code === "EADDRNOTAVAIL") return notOwnAddress
  return (errno === undefined ? undefined : getSystemErrorMap().get(errno)?.[1]) ?? message
}
