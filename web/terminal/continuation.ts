/** Whether a command goes on in the next line: after a backslash or an operator, or in quotes, a here-document, a loop or a condition. */
export function isUnfinished(text: string): boolean {
  const bare = text
    .replace(/<<-?\s*(['"]?)(\w+)\1.*\n(?:.*\n)*?\t*\2$/gm, "_")
    .replace(/\\.|'[^']*'|"(?:[^"\\]|\\.)*"|\(\(.*?\)\)|<<<|(?<=^|\s)#[^\n]*/gs, "_")
  const count = (words: string): number =>
    bare.match(new RegExp(`(?<=(^|[;&|(]|\\bdo|\\bthen|\\belse)\\s*)(${words})(?![^\\s;)])`, "gm"))?.length ?? 0
  return /['"]|<<|\\$|(\||&&)\s*$/.test(bare) || count("for|while|until|if|case") > count("done|fi|esac")
}
