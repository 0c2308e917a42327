import { once } from "node:events"
import { CliError } from "../../client/errors.ts"
import { findTask, forwardPort } from "../../client/tasks/forward.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { command as define, exactly } from "../command.ts"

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

    const forwarding = await forwardPort(cli, name, { local, remote }).catch((error: NodeJS.ErrnoException) => {
      const reason = error.code === "EADDRINUSE" ? "it is in use" : error.message
      throw new CliError(`cannot open port ${local}: ${reason}. Write :${remote} for any free port`)
    })

    const interrupt = new AbortController()
    const forget = cli.onInterrupt(() => interrupt.abort())
    cli.out(linesOf([`Forwarding 127.0.0.1:${forwarding.port} to port ${remote} of ${name}`]))
    await once(interrupt.signal, "abort")
    forget()
    forwarding.close()
  },
})

function parsePorts(text: string): { readonly local: number; readonly remote: number } {
  const [, before, after] = /^(?:(\d*):)?(\d+)(?:\/tcp)?$/.exec(text) ?? []
  const [local, remote] = [Number(before ?? after), Number(after)]
  if (remote >= 1 && Math.max(local, remote) <= 65_535) return { local, remote }
  throw new CliError(`invalid port ${JSON.stringify(text)}: write TCP ports, such as 5432 or 15432:5432`, 125)
}
