// `fs.watch` and `fs.watchFile`. The kernel tells of no changes, so they look.
const EventEmitter = require("node:events")
const fs = require("node:fs")
const { basename, join } = require("node:path")

const interval_ms = 500
const stampOf = (stats) => stats && `${stats.mtimeMs} ${stats.size} ${stats.mode}`
const statOf = (path) => fs.statSync(path, { throwIfNoEntry: false })

function stampsOf(path, recursive) {
  if (!statOf(path)?.isDirectory()) return new Map([[basename(path), stampOf(statOf(path))]])
  return new Map(
    fs.readdirSync(path, { recursive }).map((name) => {
      const stats = statOf(join(path, name))
      return [name, stats?.isDirectory() || stampOf(stats)]
    }),
  )
}

exports.watch = (given, ...more) => {
  const { recursive, persistent = true, signal } = more.find((one) => typeof one === "object") ?? {}
  const [path, watcher] = [String(given), new EventEmitter()]
  fs.statSync(path)
  let before = stampsOf(path, recursive)
  const timer = setInterval(() => {
    const [old, now] = [before, stampsOf(path, recursive)]
    before = now
    for (const name of new Set([...old.keys(), ...now.keys()]))
      if (old.get(name) !== now.get(name))
        watcher.emit("change", old.get(name) && now.get(name) ? "change" : "rename", name)
  }, interval_ms)
  if (!persistent) timer.unref()
  if (typeof more.at(-1) === "function") watcher.on("change", more.at(-1))
  signal?.addEventListener("abort", () => watcher.close())
  return Object.assign(watcher, {
    close: () => void (timer.close() && process.nextTick(() => watcher.emit("close"))),
    ref: () => timer.ref() && watcher,
    unref: () => timer.unref() && watcher,
  })
}

const polls = new Map()

exports.watchFile = (path, ...more) => {
  const { interval = 5_007, persistent = true } = more.find((one) => typeof one === "object") ?? {}
  const look = () => statOf(path) ?? new fs.Stats({ time: 0, size: 0, mode: 0 })
  let before = look()
  const timer = setInterval(() => {
    const old = before
    before = look()
    if (stampOf(old) !== stampOf(before)) more.at(-1)(before, old)
  }, interval)
  polls.set(timer, String(path))
  return persistent ? timer : timer.unref()
}

exports.unwatchFile = (path) => {
  for (const [timer, own] of polls) if (own === String(path) && polls.delete(timer)) timer.close()
}
