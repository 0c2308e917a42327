const EventEmitter = require("node:events")
const { Socket } = require("node:net")
const { promisify } = require("node:util")
const { Handle, children } = require("internal/loop")
const { call, send, setup, systemError } = require("internal/system")

/** `(file, args, options, callback)`, of which all but the first may be left out. */
const commandOf = ([file, ...more], defaults) => ({
  ...defaults,
  ...more.find((one) => typeof one === "object" && !Array.isArray(one)),
  words: [file, ...(more.find(Array.isArray) ?? [])],
  callback: more.find((one) => typeof one === "function"),
})

function start({ words, shell, env = process.env, cwd, stdio, hasChannel }) {
  const argv = shell ? [shell === true ? "/bin/sh" : shell, "-c", words.join(" ")] : words
  const streams = [0, 1, 2].map((fd) => String((Array.isArray(stdio) ? stdio[fd] : stdio) ?? "pipe"))
  if (hasChannel) streams.push("pipe", "pipe")
  try {
    return call("spawn", argv, Object.entries(env), cwd, streams)
  } catch ({ code }) {
    throw systemError(`spawn ${argv[0]} ${code}`, code, { syscall: `spawn ${argv[0]}`, path: argv[0] })
  }
}

const statusOf = (code, isKilled) => (isKilled ? [null, `SIG${setup.signals[code - 129]}`] : [code, null])
const outputOf = (parts, encoding) =>
  encoding && encoding !== "buffer" ? Buffer.concat(parts).toString(encoding) : Buffer.concat(parts)
const failure = ({ words }, stderr, more) =>
  Object.assign(new Error(`Command failed: ${words.join(" ")}\n${stderr}`), more)

class ChildProcess extends EventEmitter {
  #handle = new Handle((...how) => this.#exited(...statusOf(...how)))
  exitCode = null
  killed = false

  constructor(command) {
    super()
    try {
      const [pid, ...ends] = start(command)
      this.pid = pid
      if (command.hasChannel) require("internal/channel")(this, ends.pop(), ends.pop())
      this.stdio = ends.map((fd, at) => fd && new Socket({ fd, readable: at > 0, writable: at === 0 }))
      children.set(pid, this.#handle)
      if (command.timeout) setTimeout(() => this.kill(), command.timeout).unref()
      process.nextTick(() => this.emit("spawn"))
    } catch (error) {
      this.stdio = [0, 1, 2].map(() => new Socket())
      process.nextTick(() => this.emit("error", error))
    }
    const [stdin, stdout, stderr] = this.stdio
    Object.assign(this, { stdin, stdout, stderr })
  }
  #exited(exitCode, signalCode) {
    children.delete(this.pid)
    this.stdin?.destroy()
    Object.assign(this, { exitCode, signalCode }).emit("exit", exitCode, signalCode)
    const open = [this.stdout, this.stderr].filter((stream) => stream && !stream.closed)
    Promise.all(open.map((stream) => EventEmitter.once(stream.resume(), "close"))).then(() =>
      this.emit("close", exitCode, signalCode),
    )
  }
  kill(signal) {
    this.killed = children.has(this.pid) && process.kill(this.pid, signal)
    return this.killed
  }
  unref() {
    this.#handle.unref()
  }
}

function execute(command) {
  const { encoding = "utf8", callback = () => {} } = command
  const child = new ChildProcess(command)
  const parts = [[], []]
  for (const [at, stream] of [child.stdout, child.stderr].entries())
    stream?.on("data", (chunk) => parts[at].push(Buffer.from(chunk)))
  child.on("error", (error) => callback(error, "", ""))
  return child.on("close", (code, signal) => {
    const [stdout, stderr] = parts.map((one) => outputOf(one, encoding))
    callback(code === 0 ? null : failure(command, stderr, { code, signal, killed: child.killed }), stdout, stderr)
  })
}

function spawnSync(command) {
  const [pid, stdin, ...outputs] = start(command)
  const parts = new Map(outputs.map((fd) => [fd, []]))
  const [reading, writing] = [new Set(outputs.filter(Boolean)), new Set(stdin && [stdin])]
  let input = Buffer.from(command.input ?? "")
  let ended
  while (ended === undefined || reading.size > 0) {
    const { readable, writable, exits } = call("poll", [...reading], [...writing], null, true)
    for (const [child, ...how] of exits) {
      if (child === pid) ended = statusOf(...how)
      else setImmediate(children.get(child).run, ...how)
    }
    for (const fd of writable) {
      if (!ended && input.length > 0) input = input.subarray(send(input, "write", fd))
      else if (writing.delete(fd)) call("close", fd)
    }
    for (const fd of readable) {
      const data = call("read", fd)
      parts.get(fd).push(data)
      if (data.length === 0 && reading.delete(fd)) call("close", fd)
    }
  }
  const [stdout, stderr] = outputs.map((fd) => fd && outputOf(parts.get(fd), command.encoding))
  return { pid, status: ended[0], signal: ended[1], stdout, stderr }
}

function executeSync(command) {
  const result = spawnSync(command)
  if (!command.stdio) send(result.stderr, "print", 2)
  if (result.status !== 0) throw failure(command, result.stderr ?? "", result)
  return result.stdout
}

module.exports = {
  ChildProcess,
  spawn: (...args) => new ChildProcess(commandOf(args)),
  exec: (...args) => execute(commandOf(args, { shell: true })),
  execFile: (...args) => execute(commandOf(args)),
  execSync: (...args) => executeSync(commandOf(args, { shell: true })),
  execFileSync: (...args) => executeSync(commandOf(args)),
  spawnSync(...args) {
    try {
      return spawnSync(commandOf(args))
    } catch (error) {
      return { error, status: null }
    }
  },
  fork(...args) {
    const { words, env = process.env, silent, ...more } = commandOf(args)
    return new ChildProcess({
      ...{ stdio: silent ? "pipe" : "inherit", ...more, hasChannel: true },
      ...{ words: [process.argv0, ...words.map(String)], env: { ...env, NODE_CHANNEL_FD: "3" } },
    })
  },
}
for (const run of [module.exports.exec, module.exports.execFile])
  run[promisify.custom] = (...args) =>
    new Promise((resolve, reject) =>
      run(...args, (error, stdout, stderr) =>
        error ? reject(Object.assign(error, { stdout, stderr })) : resolve({ stdout, stderr }),
      ),
    )
