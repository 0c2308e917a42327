import { shownText } from "../../core/shown-text.ts"
import type { ReportDocument } from "./document.ts"

export function asJunit({ name, cases }: ReportDocument): string {
  const failures = cases.filter(({ failure }) => failure !== undefined).length
  const lines = cases.map(({ name: title, seconds, failure, skipped }) => {
    const head = `    <testcase classname="${escaped(name)}" name="${escaped(title)}" time="${seconds}"`
    const inner = failure
      ? `<failure>${escaped(failure)}</failure>`
      : skipped && `<skipped message="${escaped(skipped)}"/>`
    return inner ? `${head}>\n      ${inner}\n    </testcase>` : `${head}/>`
  })
  const suite = `  <testsuite name="${escaped(name)}" tests="${cases.length}" failures="${failures}">`
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    "<testsuites>",
    suite,
    ...lines,
    "  </testsuite>",
    "</testsuites>",
    "",
  ].join("\n")
}

/** Escapes a text for XML and HTML. Characters that XML does not allow are left out. */
export const escaped = (text: string): string =>
  shownText(
    // biome-ignore lint/suspicious/noControlCharactersInRegex: XML forbids these control characters
    text.replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f]/g, ""),
  )
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;")
