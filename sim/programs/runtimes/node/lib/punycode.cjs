// What parsers of URLs use. Names are encoded by the host's parser, and never decoded.
const { notSimulated } = require("internal/system")

const encodeLabel = (label) => (/[^\0-~]/.test(label) ? new URL(`http://${label}`).hostname : label)

module.exports = {
  version: "2.1.0",
  ucs2: {
    decode: (text) => Array.from(text, (character) => character.codePointAt(0)),
    encode: (points) => String.fromCodePoint(...points),
  },
  toASCII: (name) => name.replace(/[^.@]+/g, encodeLabel),
  toUnicode(name) {
    if (/\bxn--/i.test(name)) throw notSimulated("decoding Punycode")
    return name
  },
}
