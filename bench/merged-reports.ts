import { summary } from "./samples.ts"

/** A figure, but not the digits of a name such as "manager1". */
const figure = /(?<![\w.,])\d+(?:,\d{3})*(?:\.\d+)?(?![\w.])/g

/** Merges the reports of several runs. Lines match by their words and their order, and figures that differ get a median and a range. */
export function mergeReports(reports: ReadonlyArray<string>): string {
  const versions = new Map<string, ReadonlyArray<string>>()
  for (const report of reports) {
    const counts = new Map<string, number>()
    for (const line of report.trimEnd().split("\n")) {
      const words = line.replace(figure, "#").replace(/ +/g, " ")
      const count = (counts.get(words) ?? 0) + 1
      counts.set(words, count)
      const key = `${count} ${words}`
      versions.set(key, [...(versions.get(key) ?? []), line])
    }
  }

  const merged = Array.from(versions.values(), (lines) => {
    const remark = lines.length < reports.length ? ` [in ${lines.length} of ${reports.length} runs]` : ""
    return mergeLines(lines) + remark
  })
  return merged.join("\n")
}

function mergeLines(lines: ReadonlyArray<string>): string {
  const figures = lines.map((line) => [...(line.match(figure) ?? [])])
  return (lines[0] ?? "").replace(figure, (first) => {
    const samples = figures.map((ofLine) => Number(ofLine.shift()?.replaceAll(",", "")))
    return new Set(samples).size === 1 ? first : summary(samples)
  })
}
