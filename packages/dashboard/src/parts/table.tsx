import type { ComponentChildren, VNode } from 'preact'
import { useRef } from 'preact/hooks'
import type { Read } from '../live/page-context.ts'
import { Section } from './section.tsx'

/** A table row. If `from` is given, `cells` is called again only when one of those dependencies changes. */
export type TableRow = {
  readonly key: string
  readonly cells: () => readonly ComponentChildren[]
  readonly from?: readonly unknown[]
  readonly isSoft?: boolean
}

type Props = {
  /** Each column's heading, and its width in sixths of the table. */
  readonly columns: readonly (readonly [name: string, sixths?: number])[]
  readonly rows: readonly TableRow[]
  readonly isHeadHidden?: boolean
  /** `hosts` and `clusters` have their own column widths, and show their last cell as a second line. */
  readonly kind?: 'log' | 'steps' | 'hosts' | 'clusters'
}

type RenderedRow = { readonly row: TableRow; readonly node: VNode }

const renderRow = (row: TableRow, columns: Props['columns'], isGone = false): RenderedRow => {
  const [first, ...rest] = row.cells()
  const node = (
    <tr
      key={row.key}
      data-key={row.key}
      role="row"
      class={isGone ? 'struck' : row.isSoft === true ? 'soft' : undefined}
    >
      <th scope="row" role="rowheader">
        {first}
      </th>
      {rest.map((cell, at) => (
        <td role="cell" data-label={columns[at + 1]?.[0]}>
          {cell}
        </td>
      ))}
    </tr>
  )
  return { row, node }
}

const isSame = ({ from }: TableRow, before: RenderedRow | undefined): before is RenderedRow =>
  from !== undefined && from.every((source, at) => source === before?.row.from?.[at])

const keepFocused = (
  rendered: RenderedRow[],
  before: ReadonlyMap<string, RenderedRow>,
  { body, columns }: Pick<Props, 'columns'> & { readonly body: Element | null },
): void => {
  const focused = body?.querySelector<HTMLTableRowElement>('tr:focus-within')
  const held = focused && before.get(focused.dataset['key'] ?? '')
  if (held && !rendered.some(({ row }) => row.key === held.row.key))
    rendered.splice(focused.sectionRowIndex, 0, renderRow({ ...held.row, from: [] }, columns, true))
}

/**
 * A table with explicit ARIA roles, because the narrow-screen layout removes the implicit ones. That layout
 * labels each cell with its column's heading. A row that is removed while focused stays visible, struck
 * through.
 */
export const Table = ({ columns, rows, isHeadHidden = false, kind }: Props) => {
  const body = useRef<HTMLTableSectionElement>(null)
  const cache = useRef(new Map<string, RenderedRow>())
  const rendered = rows.map((row) => {
    const before = cache.current.get(row.key)
    return isSame(row, before) ? before : renderRow(row, columns)
  })
  keepFocused(rendered, cache.current, { body: body.current, columns })
  cache.current = new Map(rendered.map((one) => [one.row.key, one]))
  return (
    <table role="table" class={`${kind ?? ''}${rows.length > 200 ? ' long' : ''}`}>
      <colgroup>
        {columns.map(([, sixths = 1]) => (
          <col class={`x${String(sixths)}`} />
        ))}
      </colgroup>
      <thead class={isHeadHidden ? 'hidden' : undefined}>
        <tr role="row">
          {columns.map(([name]) => (
            <th scope="col" role="columnheader">
              {name}
            </th>
          ))}
        </tr>
      </thead>
      <tbody ref={body}>{rendered.map(({ node }) => node)}</tbody>
    </table>
  )
}

/** A section that consists of a table. Renders nothing if there are no rows, unless `read` has failed. */
export const TableSection = ({
  title,
  read,
  ...table
}: Props & { readonly title: string; readonly read?: Read }) =>
  (table.rows.length > 0 || Boolean(read?.refusal)) && (
    <Section title={title} read={read}>
      {table.rows.length > 0 && <Table {...table} />}
    </Section>
  )
