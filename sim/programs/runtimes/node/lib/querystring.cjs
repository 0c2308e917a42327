function decode(text) {
  try {
    return decodeURIComponent(text)
  } catch {
    return text.replace(/(%[\da-f]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll("%", ""), "hex").toString())
  }
}

const pairs = (text, separator, equals) =>
  text
    .split(separator || "&")
    .filter(Boolean)
    .map((pair) => {
      const [name, ...value] = pair.replaceAll("+", " ").split(equals || "=")
      return [decode(name), decode(value.join(equals || "="))]
    })

function parse(text, separator, equals) {
  const values = Object.create(null)
  for (const [name, value] of pairs(text ?? "", separator, equals))
    values[name] = name in values ? [values[name], value].flat() : value
  return values
}

const encode = (value) => (typeof value === "object" || value === undefined ? "" : encodeURIComponent(value))

const stringify = (values, separator, equals) =>
  Object.entries(values ?? {})
    .flatMap(([name, all]) => [all].flat().map((value) => encode(name) + (equals || "=") + encode(value)))
    .join(separator || "&")

module.exports = {
  parse,
  stringify,
  decode: parse,
  encode: stringify,
  escape: encodeURIComponent,
  unescape: decode,
  _pairs: pairs,
}
