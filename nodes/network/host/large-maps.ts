/** The number of elements in one script, about 60 kB as a netlink message. */
const elements_max = 2_000

/**
 * Splits an nftables script into several, in which the large named maps are filled afterwards. In a user namespace,
 * `nft` cannot enlarge its socket's buffer, which has to hold a whole script.
 */
export function inPortions(script: string): ReadonlyArray<string> {
  const fillings: Array<string> = []
  let table = ""
  const lines = script.split("\n").map((line) => {
    table = /^table (\S+ \S+) \{$/.exec(line)?.[1] ?? table
    const [, name, type, listed = ""] = /^\s*map (\S+) \{ (type [^;]+;) elements = \{ (.*) \}; \}$/.exec(line) ?? []
    if (name === undefined) return line
    const elements = listed.split(", ")
    for (let at = 0; at < elements.length; at += elements_max)
      fillings.push(`add element ${table} ${name} { ${elements.slice(at, at + elements_max).join(", ")} }`)
    return `map ${name} { ${type} }`
  })
  return [lines.join("\n"), ...fillings]
}
