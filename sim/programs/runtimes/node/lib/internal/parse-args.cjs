const { nodeError } = require("internal/system")

/** `util.parseArgs`, without tokens. */
module.exports = ({ args = process.argv.slice(2), options = {}, strict = true, allowPositionals = !strict } = {}) => {
  const [values, positionals, left] = [Object.create(null), [], [...args]]
  const refuse = (code, message) => {
    if (strict) throw nodeError(`ERR_PARSE_ARGS_${code}`, message, TypeError)
  }
  while (left.length > 0) {
    const word = left.shift()
    const [, long, inline, short, rest] = /^--([^=]+)(?:=(.*))?$|^-([^-])(.*)$/s.exec(word) ?? []
    const name = long ?? Object.keys(options).find((one) => short && options[one].short === short) ?? short
    if (name === undefined) {
      positionals.push(...(word === "--" ? left.splice(0) : [word]))
      continue
    }
    if (!Object.hasOwn(options, name)) refuse("UNKNOWN_OPTION", `Unknown option '${long ? `--${long}` : `-${short}`}'`)
    const { type, multiple } = options[name] ?? {}
    if (type !== "string" && rest) left.unshift(`-${rest}`)
    const value = inline ?? (type === "string" ? rest || left.shift() : true)
    if (value === undefined) refuse("INVALID_OPTION_VALUE", `Option '--${name} <value>' argument missing`)
    values[name] = multiple ? [...(values[name] ?? []), value] : value
  }
  if (positionals.length > 0 && !allowPositionals)
    refuse(
      "UNEXPECTED_POSITIONAL",
      `Unexpected argument '${positionals[0]}'. This command does not take positional arguments`,
    )
  for (const [name, option] of Object.entries(options)) if ("default" in option) values[name] ??= option.default
  return { values, positionals }
}
