const { format, inspect } = require("node:util")
const { send } = require("internal/system")

function table(data) {
  const rows = Object.entries(data).map(([index, row]) => [index, Object(row) === row ? row : { Values: row }])
  const names = [...new Set(rows.flatMap(([, row]) => Object.keys(row)))]
  const cells = [
    ["(index)", ...names],
    ...rows.map(([index, row]) => [index, ...names.map((name) => (name in row ? inspect(row[name]) : ""))]),
  ]
  const widths = cells[0].map((_, at) => Math.max(...cells.map((row) => row[at].length)))
  const rule = ([left, middle, right]) => left + widths.map((width) => "─".repeat(width + 2)).join(middle) + right
  const [head, ...body] = cells.map((row) => `│ ${row.map((cell, at) => cell.padEnd(widths[at])).join(" │ ")} │`)
  return [rule("┌┬┐"), head, rule("├┼┤"), ...body, rule("└┴┘")].join("\n")
}

function Console(first, second) {
  const { stdout, stderr = stdout } = first.write ? { stdout: first, stderr: second } : first
  const [counts, times] = [new Map(), new Map()]
  let indent = ""
  const to =
    (stream) =>
    (...args) =>
      void stream.write(`${indent ? format(...args).replace(/^/gm, indent) : format(...args)}\n`)
  const [log, error] = [to(stdout), to(stderr)]
  const timeLog = (label = "default") => log(`${label}: ${Date.now() - times.get(label)}ms`)
  function group(...args) {
    if (args.length > 0) log(...args)
    indent += "  "
  }
  return {
    ...{ Console, log, info: log, debug: log, error, warn: error, timeLog, timeEnd: timeLog, clear() {} },
    dir: (value, options) => log(inspect(value, options)),
    table: (data) => log(Object(data) === data ? table(data) : data),
    trace: (...args) => error(new Error(format(...args)).stack.replace("Error", "Trace")),
    assert: (holds, ...args) =>
      void (holds || error(`Assertion failed${args.length > 0 ? `: ${format(...args)}` : ""}`)),
    count: (label = "default") => log(`${label}: ${counts.set(label, (counts.get(label) ?? 0) + 1).get(label)}`),
    countReset: (label = "default") => void counts.delete(label),
    groupCollapsed: group,
    group,
    time: (label = "default") => void times.set(label, Date.now()),
    groupEnd() {
      indent = indent.slice(2)
    },
  }
}

module.exports = Console({ write: (text) => send(text, "print", 1) }, { write: (text) => send(text, "print", 2) })
