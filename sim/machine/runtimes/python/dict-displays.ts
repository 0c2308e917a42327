const tokens =
  /#.*|"""(?:\\[\s\S]|[^\\])*?"""|'''(?:\\[\s\S]|[^\\])*?'''|"(?:\\[\s\S]|[^\\"\n])*"|'(?:\\[\s\S]|[^\\'\n])*'|\w+|\*\*|:=|\s+|[\s\S]/g

const isBlank = (token: string): boolean => /^(\s|#)/.test(token)

/** What stands between braces, with all that is in other brackets joined into one token. */
function display(inner: ReadonlyArray<string>): string {
  const first = inner.find((token) => !isBlank(token))
  const [colon, lambda] = [inner.indexOf(":"), inner.indexOf("lambda")]
  if (first !== undefined && first !== "**" && (colon < 0 || (lambda >= 0 && lambda < colon)))
    return `{${inner.join("")}}`
  let text = ""
  let [isInItem, isInClause, lambdas] = [false, false, 0]
  for (const token of inner) {
    if (isInClause || isBlank(token)) text += token
    else if (lambdas === 0 && (token === "," || token === "for")) {
      text += `,) ${token}`
      isInItem = false
      isInClause = token === "for"
    } else {
      text += isInItem ? (token === ":" && lambdas === 0 ? "," : token) : `(${token === "**" ? "" : token}`
      isInItem = true
      if (token === "lambda") lambdas++
      else if (token === ":" && lambdas > 0) lambdas--
    }
  }
  return `(__dict_of__([${text}${isInItem ? ",)" : ""}]))`
}

/**
 * MicroPython's dictionaries forget their order, and its displays have no `**`. So `{a: b, **c}` becomes `__dict_of__([(a, b,), (c,)])`, which
 * `lib/_builtins.py` has. Lines stay where they are.
 */
export function rewriteDictDisplays(source: string): string {
  const open: Array<Array<string>> = [[]]
  for (const token of source.replace(/^\xef\xbb\xbf/, "").match(tokens) ?? []) {
    if ("([{".includes(token)) open.push([token])
    else if (")]}".includes(token) && open.length > 1) {
      const [bracket, ...inner] = open.pop() ?? []
      open.at(-1)?.push(bracket === "{" && token === "}" ? display(inner) : bracket + inner.join("") + token)
    } else open.at(-1)?.push(token)
  }
  return open.flat().join("")
}
