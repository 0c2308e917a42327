const { parse } = require("sucrase/dist/parser")
const typescript = require("sucrase/dist/parser/plugins/typescript")
const { TokenType } = require("sucrase/dist/parser/tokenizer/types")
const bindings = require("sucrase/dist/parser/traverser/lval")
const { parseDecorators } = require("sucrase/dist/parser/traverser/statement")

const texts = [TokenType.string, TokenType.template, TokenType.regex, TokenType.jsxText]

exports.transform = require("sucrase/dist/index.js").transform

/** The parser knows no decorators of parameters. Meanwhile it looks for them where it looks for `private`, and that in every function. */
exports.tokensOf = (source, hasJsx) => {
  const [{ parseBindingList }, { tsParseModifiers }] = [bindings, typescript]
  bindings.parseBindingList = (close, isBlock, mayBeEmpty, _, id) =>
    parseBindingList(close, isBlock, mayBeEmpty, true, id)
  typescript.tsParseModifiers = (allowed) => parseDecorators() ?? tsParseModifiers(allowed)
  try {
    const { tokens } = parse(source, hasJsx, true, false)
    return tokens.map((token) => Object.assign(token, { isText: texts.includes(token.type) }))
  } finally {
    bindings.parseBindingList = parseBindingList
    typescript.tsParseModifiers = tsParseModifiers
  }
}
