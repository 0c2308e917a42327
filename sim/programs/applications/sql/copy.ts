const escapes: Readonly<Record<string, string>> = { n: "\n", t: "\t", r: "\r" }

const literalOf = (cell: string): string =>
  cell === "\\N" ? "null" : `'${cell.replace(/\\(.)/g, (_, one) => escapes[one] ?? one).replaceAll("'", "''")}'`

/** The line with which pg_dump begins the rows of a table. A line `\.` ends them. */
export const copyStart = /^COPY (.*) FROM stdin;\r?$/im

/** A script of pg_dump, with INSERT in the place of each COPY and its rows. */
export const withInserts = (script: string): string =>
  script.replace(
    new RegExp(`${copyStart.source}\\n([^]*?)^\\\\\\.\\r?$`, "gim"),
    (_, target: string, lines: string) => {
      const rows = lines.split(/\r?\n/).slice(0, -1)
      const values = rows.map((row) => `(${row.split("\t").map(literalOf).join(", ")})`)
      return rows.length === 0 ? "" : `INSERT INTO ${target} VALUES ${values.join(", ")};`
    },
  )
