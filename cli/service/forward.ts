import { once } from "node:events"
import { createServer, type Socket } from "node:net"
import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError, messageOf } from "../../client/errors.ts"
import { findTarget } from "../../client/find-target.ts"
import { linesOf } from "../../client/output.ts"
import { runInTask } from "../../client/task-exec.ts"
import { releaseFor, supports } from "../../core/model/features.ts"
import { nodeName } from "../../core/model/node.ts"
import { taskIdLabel } from "../../nodes/agent/container-request.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"

const loopback = "127.0.0.1"

export const command = define({
  usage: "SERVICE|TASK [LOCAL_PORT:]PORT",
  arity: exactly(2),
  flags: {},
  examples: [
    [
      "drydock service forward shop_db 5432",
      "Open 127.0.0.1:5432. Until Ctrl-C, other users of this machine can connect too",
    ],
    ["drydock service forward shop_web.2 8080:80", "Reach port 80 of the second replica at port 8080"],
    ["drydock service forward shop_db :5432", "Use any free local port, and print it"],
  ],
  async run(cli, { args: [name = "", ports = ""] }) {
    const { local, remote } = parsePorts(ports)
    await findTask(cli.engine, name)

    const sockets = new Set<Socket>()
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      sockets.add(socket.once("close", () => sockets.delete(socket)))
      void forward(cli, name, remote, socket)
    })
    await once(server.listen(local, loopback), "listening").catch((error: NodeJS.ErrnoException) => {
      const reason = error.code === "EADDRINUSE" ? "it is in use" : error.message
      throw new CliError(`cannot open port ${local}: ${reason}. Write :${remote} for any free port`)
    })

    const interrupt = new AbortController()
    const forget = cli.onInterrupt(() => interrupt.abort())
    cli.out(linesOf([`Forwarding ${loopback}:${Object(server.address()).port} to port ${remote} of ${name}`]))
    await once(interrupt.signal, "abort")
    forget()
    server.close()
    for (const socket of sockets) socket.destroy()
  },
})

function parsePorts(text: string): { readonly local: number; readonly remote: number } {
  const [, before, after] = /^(?:(\d*):)?(\d+)(?:\/tcp)?$/.exec(text) ?? []
  const [local, remote] = [Number(before ?? after), Number(after)]
  if (remote >= 1 && Math.max(local, remote) <= 65_535) return { local, remote }
  throw new CliError(`invalid port ${JSON.stringify(text)}: write TCP ports, such as 5432 or 15432:5432`, 125)
}

async function findTask(engine: Engine, name: string): Promise<string> {
  const target = await findTarget(engine, name)
  if (target.type === "container") {
    const taskId = (await api.inspectContainer(engine, target.id)).Config.Labels?.[taskIdLabel]
    if (taskId === undefined) throw new CliError(`${name} is a container of no service`)
    return taskId
  }
  const { ID = "", NodeID = "" } = target.tasks[0] ?? {}
  const node = await api.inspectNode(engine, NodeID)
  if (!supports(node, "forwarding"))
    throw new CliError(`${name} runs on ${nodeName(node)}, which needs ${releaseFor("forwarding")} for this`)
  return ID
}

/** Each connection finds its task again, so the port outlasts deploys and restarts. */
async function forward(cli: Cli, name: string, port: number, socket: Socket): Promise<void> {
  const closed = new AbortController()
  const { signal } = closed
  socket.on("error", () => closed.abort()).once("close", () => closed.abort())
  const caller = {
    engine: cli.engine,
    out: (data: string | Uint8Array) => void socket.write(data),
    err: cli.err,
    drained: async () => void (socket.writableNeedDrain && (await once(socket, "drain", { signal }))),
  }
  try {
    const code = await runInTask(caller, await findTask(cli.engine, name), { Forward: port }, { input: socket, signal })
    if (code !== 0) throw new CliError("nothing listens there")
    socket.end().resume()
  } catch (error) {
    if (signal.aborted) return
    cli.err(linesOf([`a connection to port ${port} of ${name} has failed: ${messageOf(error)}`]))
    // A plain close would make a cut-off response look whole.
    socket.resetAndDestroy()
  }
}
