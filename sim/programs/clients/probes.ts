import { isCapable } from "../../docker/engine/containers/capabilities.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { openStream } from "../../docker/http/stream.ts"
import { addressesOf, connectTo } from "../../docker/kernel/connect.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { roundTripTime } from "../../docker/kernel/route.ts"
import { signals } from "../../docker/kernel/signals.ts"
import type { Socket } from "../../docker/kernel/socket.ts"
import { fail, hasOption, optionOf, secondsOf } from "../tools/tool.ts"

export function* nslookup(process: Process, { operands: [name = ""] }: CommandLine): Run<number> {
  const addresses = process.kernel.network?.resolve(name)
  const found = addresses?.map((address) => `Name:\t${name}\nAddress: ${address}\n`).join("")
  const answer = "Non-authoritative answer:\n"
  yield* process.write("Server:\t\t127.0.0.11\nAddress:\t127.0.0.11:53\n\n")
  // It asks for IPv4 and IPv6 addresses, and says both answers.
  yield* process.write(
    addresses ? `${answer}${found}\n${answer}\n` : `** server can't find ${name}: NXDOMAIN\n\n`.repeat(2),
  )
  return addresses ? 0 : 1
}

/** `dig` and `host`, for IPv4 addresses. */
export function* dig(process: Process, { operands }: CommandLine): Run<number> {
  const name = operands.find((word) => !/^([+@]|(A|IN)$)/.test(word)) ?? ""
  const addresses = process.kernel.network?.resolve(name) ?? []
  const lines = (start: string): string => addresses.map((address) => `${start}${address}\n`).join("")
  if (process.name === "host") {
    yield* process.write(lines(`${name} has address `) || `Host ${name} not found: 3(NXDOMAIN)\n`)
    return addresses.length > 0 ? 0 : 1
  }
  const answer = addresses.length > 0 ? `;; ANSWER SECTION:\n${lines(`${name}.\t\t\t600\tIN\tA\t`)}\n` : ""
  const head = `;; ->>HEADER<<- opcode: QUERY, status: ${answer ? "NOERROR" : "NXDOMAIN"}\n\n;; QUESTION SECTION:\n;${name}.\t\t\t\tIN\tA\n\n`
  yield* process.write(
    operands.includes("+short") ? lines("") : `${head}${answer};; SERVER: 127.0.0.11#53(127.0.0.11) (UDP)\n`,
  )
  return 0
}

export function* telnet(process: Process, line: CommandLine): Run<number> {
  const [host = "", port = "23"] = line.operands
  const connection = yield* connectTo(process, host, Number(port))
  if (connection.address === undefined) return yield* fail(process, `telnet: bad address '${host}'`)
  if (connection.error)
    return yield* fail(process, `telnet: can't connect to remote host (${connection.address}): ${connection.error}`)
  yield* process.write(`Connected to ${host}\n`)
  yield* converse(process, openStream(connection), line, [])
  return yield* fail(process, "Connection closed by foreign host")
}

export function* getent(process: Process, { operands: [database = "", key] }: CommandLine): Run<number> {
  const isHosts = /^a?hosts/.test(database)
  if (isHosts && process.kernel.network === undefined) return 0
  const isWanted = (line: string) => line && [undefined, line.split(":")[0], line.split(":")[2]].includes(key)
  const lines = isHosts
    ? addressesOf(process, key ?? "").map((address) => `${address.padEnd(15)} ${key}`)
    : process.files.read(`/etc/${database}`).split("\n").filter(isWanted)
  yield* process.write(lines.map((line) => `${line}\n`).join(""))
  return lines.length > 0 ? 0 : 2
}

/** Goes on until its count or deadline is reached, or ctrl-C. */
export function* ping(process: Process, line: CommandLine): Run<number> {
  const { kernel } = process
  const [host] = line.operands
  if (host === undefined) return yield* fail(process, "Usage: ping [OPTIONS] HOST")
  const [address] = addressesOf(process, host)
  if (address === undefined) return yield* fail(process, `ping: bad address '${host}'`)
  yield* process.write(`PING ${host} (${address}): 56 data bytes\n`)
  if (!isCapable({ ...process.user, uid: 0 }, "CAP_NET_RAW"))
    return yield* fail(process, "ping: permission denied (are you root?)")
  if (kernel.network?.interfaces().length === 0 && kernel.network.connect(address).state === "unreachable")
    return yield* fail(process, "ping: sendto: Network is unreachable")
  process.handlers.set(signals.INT, "catch")
  const count = Number(optionOf(line, "c")) || Number.POSITIVE_INFINITY
  const deadline = kernel.now + secondsOf(line, "w")
  const interval_ms = Math.max(10, Math.round(Number(optionOf(line, "i")) * 1_000) || 1_000)
  const times = { min: Number.POSITIVE_INFINITY, sum: 0, max: 0 }
  let received = 0
  /** The replies on their way, the earliest first. */
  const replies: Array<{ readonly seq: number; readonly at: number; readonly took_ms: number }> = []
  let sent = 0
  for (let next = kernel.now; kernel.now < deadline && process.pending.length === 0; ) {
    const [reply] = replies
    if (reply && reply.at <= kernel.now) {
      replies.shift()
      received++
      times.min = Math.min(times.min, reply.took_ms)
      times.max = Math.max(times.max, reply.took_ms)
      times.sum += reply.took_ms
      if (!hasOption(line, "q"))
        yield* process.write(`64 bytes from ${address}: seq=${reply.seq} ttl=64 time=${reply.took_ms.toFixed(3)} ms\n`)
    } else if (sent >= count && (kernel.now >= next || (reply === undefined && received > 0))) break
    else if (kernel.now < next) yield* process.poll([], Math.min(deadline, next, reply?.at ?? next))
    else {
      const echo = kernel.network?.connect(address)
      const took_ms = echo?.state === "open" ? roundTripTime(echo.route) : undefined
      if (took_ms !== undefined) replies.push({ seq: sent, at: kernel.now + took_ms, took_ms: took_ms + 0.1 })
      replies.sort((a, b) => a.at - b.at)
      next = kernel.now + (++sent < count ? interval_ms : Math.min(10_000, secondsOf(line, "W")))
    }
  }
  const loss = Math.floor((100 * (sent - received)) / sent)
  yield* process.write(
    `\n--- ${host} ping statistics ---\n${sent} packets transmitted, ${received} packets received, ${loss}% packet loss\n`,
  )
  const summary = [times.min, times.sum / received, times.max].map((time) => time.toFixed(3)).join("/")
  if (received > 0) yield* process.write(`round-trip min/avg/max = ${summary} ms\n`)
  return received > 0 ? 0 : 1
}

/** Joins a socket with standard input and output, or with a program, until the other side ends or is silent for too long. */
function* converse(process: Process, socket: Socket, line: CommandLine, program: ReadonlyArray<string>): Run<void> {
  if (program.length > 0) {
    const child = process.spawn(program)
    for (const fd of [0, 1]) child.setDescriptor(fd, socket)
    yield* process.wait(child)
    return
  }
  process.setDescriptor(3, socket)
  const sender = process.fork(function* (child) {
    for (let data = yield* child.read(); data !== ""; data = yield* child.read()) {
      yield* child.write(data, 3)
      yield* child.step(100)
    }
    socket.shutDown()
    return 0
  })
  // What is ready to be sent goes out, even if the other side has said all.
  yield* process.sleep(1)
  const read = () => process.readInterruptible(3, 65_536, process.kernel.now + secondsOf(line, "w"))
  for (let data = yield* read(); data; data = yield* read()) yield* process.write(data)
  process.kernel.exit(sender, 0)
  yield* process.wait(sender)
  process.setDescriptor(3, undefined)
}

/** `nc -l -p 80` takes one connection, and with -k one after the other. `program`: what follows -e. */
export function* nc(process: Process, line: CommandLine, program: ReadonlyArray<string>): Run<number> {
  const { options, operands } = line
  if (options.has("l")) {
    const listener = process.listen(Number(options.get("p") ?? operands.at(-1)) || 0)
    for (;;) {
      const socket = listener.accept()
      yield* socket ? converse(process, socket, line, program) : process.poll([listener])
      if (socket && !options.has("k") && !options.get("l")) return 0
    }
  }
  const [host = "", port = ""] = operands
  const connection = yield* connectTo(process, host, Number(port), secondsOf(line, "w"))
  const { address, state, error } = connection
  if (address === undefined) return process.kernel.network ? yield* fail(process, `nc: bad address '${host}'`) : 0
  const verbosity = options.has("v") ? 1 + (options.get("v") ?? "").length : 0
  const target = `${host} (${address}:${port})`
  // Refusals are what a scan expects: they are told to those only who ask twice.
  if (error) return verbosity > Number(state === "refused") ? yield* fail(process, `nc: ${target}: ${error}`) : 1
  if (verbosity > 0) yield* process.write(`${target} open\n`, 2)
  if (!options.has("z")) yield* converse(process, openStream(connection), line, program)
  return 0
}

/** `netstat` and `ss` show the ports at which something listens. */
export function* netstat(process: Process, line: CommandLine): Run<number> {
  const isNetstat = process.name === "netstat"
  const rows = (hasOption(line, "l", "a") ? process.kernel.listeningPorts : []).map(({ address, port }) => {
    const ends = `${`${address}:${port}`.padEnd(24)}0.0.0.0:*`
    return isNetstat ? `tcp        0      0 ${ends.padEnd(48)}LISTEN\n` : `LISTEN 0      511    ${ends}\n`
  })
  const head = isNetstat
    ? "Active Internet connections (only servers)\nProto Recv-Q Send-Q Local Address           Foreign Address         State"
    : "State  Recv-Q Send-Q Local Address:Port      Peer Address:Port"
  yield* process.write(`${head}\n${rows.join("")}`)
  return 0
}
