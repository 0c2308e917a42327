import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import type { TemplateFunction } from "../../core/go/template/functions.ts"
import { goJson, sorted } from "../../core/go/template/go-json.ts"
import { shownLine } from "../../core/shown-text.ts"
import { withShortImages } from "./short-images.ts"
import { alignColumns } from "./tabwriter.ts"

/** A template field of a row. Functions get the template's arguments. */
export type Field = string | number | boolean | null | ReadonlyArray<object> | ((name: string) => string)
export type Row = Readonly<Record<string, Field>>

/**
 * Definition of a listing: Go's type name of its rows (for error messages), headers of all fields, and the default
 * columns.
 */
export interface Listing {
  readonly type: string
  readonly headers: Readonly<Record<string, string>>
  readonly columns: ReadonlyArray<Column>
  /** The field that --quiet shows; by default the ID. */
  readonly quiet?: string
  /** What `--format raw` shows: labels and fields, the ID first. */
  readonly raw?: ReadonlyArray<readonly [label: string, field: string]>
}

/** A field, or a header with a function for its cells. */
export type Column = string | { readonly header: string; readonly cell: (row: Row) => string }

export interface ListStyle {
  readonly format: string
  readonly quiet: boolean
  /** In a terminal, the default table shortens the names of shipped images, unless `no-trunc` is set. */
  readonly isTerminal?: boolean
  readonly "no-trunc"?: boolean
  /** Prefixes of template errors; docker parses and runs those of containers separately. */
  readonly errorPrefixes?: { readonly parse: string; readonly run: string }
}

const errorPrefixes = { parse: "template parsing error", run: "template parsing error" }

/**
 * The table layout of `docker ... ls` and `ps`: columns at least ten characters wide, with three blanks between them.
 */
const layout = { minWidth: 10, padding: 3 }

export const isTable = (format: string): boolean => format === "" || format.startsWith("table")

/** Renders a listing with a trailing newline. Without rows the result is empty, unless it is a table. */
export async function renderList(listing: Listing, rows: ReadonlyArray<Row>, style: ListStyle): Promise<string> {
  const { format, quiet } = style
  if (format === "" || format === "table")
    return quiet ? lines(rows.map((row) => String(row[listing.quiet ?? "ID"]))) : table(listing, rows, style)
  if (format === "raw" && listing.raw !== undefined) return rawLines(listing.raw, rows, quiet)
  if (format === "json") return lines(rows.map(rowJson))
  return renderTemplate(listing, rows, format, style.errorPrefixes ?? errorPrefixes)
}

const lines = (texts: ReadonlyArray<string>): string => texts.map((text) => `${text}\n`).join("")

const rowJson = (row: Row): string => goJson(sorted(dataOf(row)))

function rawLines(raw: NonNullable<Listing["raw"]>, rows: ReadonlyArray<Row>, quiet: boolean): string {
  const shown = quiet ? raw.slice(0, 1) : raw
  const texts = rows.map((row) => shown.map(([label, field]) => `${label}: ${String(row[field])}\n`).join(""))
  return quiet ? texts.join("") : lines(texts)
}

const dataOf = (row: Row): Record<string, unknown> =>
  Object.fromEntries(Object.entries(row).filter(([, value]) => typeof value !== "function"))

function table(listing: Listing, rows: ReadonlyArray<Row>, style: ListStyle): string {
  const header = listing.columns.map((column) =>
    typeof column === "string" ? (listing.headers[column] ?? "") : column.header,
  )
  const cells = rows.map((row) =>
    listing.columns.map((column) =>
      shownLine(typeof column === "string" ? String(row[column] ?? "") : column.cell(row)),
    ),
  )
  const text = lines([header, ...cells].map((line) => line.join("\t")))
  return alignColumns(style.isTerminal && !style["no-trunc"] ? withShortImages(text) : text, layout)
}

async function renderTemplate(
  listing: Listing,
  rows: ReadonlyArray<Row>,
  format: string,
  errorPrefixes: NonNullable<ListStyle["errorPrefixes"]>,
): Promise<string> {
  const { compile, functions, headerFunctions } = await import("../../core/go/template/template.ts")
  const withHeader = format.startsWith("table")
  const source = (withHeader ? format.slice("table".length) : format)
    .replace(/^ +| +$/g, "")
    .replaceAll("\\t", "\t")
    .replaceAll("\\n", "\n")
  const template = compile(source)
  if (Result.isFailure(template)) throw new CliError(`${errorPrefixes.parse}: ${template.failure}`)
  const texts = rows.map((row) => {
    const json: TemplateFunction = (value) => (value === row ? rowJson(row) : functions.get("json")?.(value))
    const text = template.success.run(row, { type: listing.type, strict: true, functions: new Map([["json", json]]) })
    if (Result.isFailure(text)) throw new CliError(`${errorPrefixes.run}: ${text.failure}`)
    return text.success
  })
  if (!withHeader) return lines(texts)
  const header = template.success.run(headerRow(listing), { type: listing.type, functions: headerFunctions })
  return alignColumns(lines([Result.isSuccess(header) ? header.success : "", ...texts]), layout)
}

const headerRow = (listing: Listing): Row => ({
  ...listing.headers,
  Label: labelHeader,
})

/** The header of a label's column: the last part of its name. */
function labelHeader(name: string): string {
  return (name.split(".").at(-1) ?? "").replace(/[-_]/g, " ")
}
