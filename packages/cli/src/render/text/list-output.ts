import { stringify } from 'yaml'
import { sanitizeText } from '../../sanitize-text.ts'
import { jsonText } from './json.ts'
import { renderTable } from './columns.ts'

/** Formats a value as YAML, removing characters that a terminal would interpret. */
export const yamlText = (value: unknown): string => sanitizeText(stringify(value))

/** The output formats of `drover get`. */
export const OUTPUT_FORMATS = ['table', 'wide', 'json', 'yaml', 'name'] as const
export type OutputFormat = (typeof OUTPUT_FORMATS)[number]

/** Defines how a resource is listed: its name, the default columns, and the columns that `-o wide` adds. */
export type ResourceListing<T> = {
  readonly name: (item: T) => string
  readonly columns: readonly Column<T>[]
  readonly wide?: readonly Column<T>[]
  readonly none: string
}
/** A table column: its header and a function that renders a cell. */
export type Column<T> = readonly [head: string, cell: (item: T) => string]

/** Renders a list in the requested format. JSON and YAML contain the full API response. */
export const renderList = <T>(
  items: readonly T[],
  listing: ResourceListing<T>,
  output: OutputFormat,
): string => {
  if (output === 'json') return jsonText(items)
  if (output === 'yaml') return yamlText(items)
  if (output === 'name') return items.map((item) => `${listing.name(item)}\n`).join('')
  if (items.length === 0) return `${listing.none}\n`
  const columns = output === 'wide' ? [...listing.columns, ...(listing.wide ?? [])] : listing.columns
  return renderTable(
    columns.map(([head]) => head),
    items.map((item) => columns.map(([, cell]) => cell(item))),
  )
}
