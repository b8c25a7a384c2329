import { formatNameList } from '@drover/protocol'
import { alignColumns, widthOfRows } from './columns.ts'
import { mergeNumbersIntoRanges, withoutNumbers } from './merge-texts.ts'

type Row = readonly string[]

/** Up to this many hosts get a row each. Above that, similar hosts share a row. */
export const MAX_UNGROUPED_HOSTS = 12

/**
 * A table with one row per host. `identityColumns` are the columns that identify a host, such as name and
 * address. `isNeverGrouped` selects rows that always stay separate.
 */
export type HostTable = {
  readonly head: Row
  readonly rows: readonly Row[]
  readonly hosts: number
  readonly identityColumns: readonly number[]
  readonly isNeverGrouped: (row: Row) => boolean
}

const groupSimilarRows = ({ rows, hosts, identityColumns, isNeverGrouped }: HostTable): readonly Row[] => {
  if (hosts <= MAX_UNGROUPED_HOSTS) return rows
  const groups = Map.groupBy(rows, (row) =>
    JSON.stringify(
      isNeverGrouped(row)
        ? row
        : row.map((cell, at) => (identityColumns.includes(at) ? '' : withoutNumbers(cell))),
    ),
  )
  return [...groups.values()].map((all) =>
    (all[0] ?? []).map((cell, at) => {
      const others = all.slice(1).map((row) => row[at] ?? '')
      return identityColumns.includes(at)
        ? formatNameList([cell, ...others])
        : mergeNumbersIntoRanges([cell, ...others])
    }),
  )
}

/**
 * If the terminal is too narrow, drops columns that have the same value in every row, from the right, until
 * the table fits. The dropped values are returned as one summary line.
 */
const dropUniformColumns = (
  all: readonly Row[],
  columns: number,
): { readonly rows: readonly Row[]; readonly same: string } => {
  const [head = [], first = [], ...rest] = all
  const dropped: number[] = []
  const left = (): readonly Row[] => all.map((row) => row.filter((_, at) => !dropped.includes(at)))
  for (let at = head.length - 1; at > 0 && columns > 0 && widthOfRows(left()) >= columns; at -= 1)
    if (rest.length > 0 && rest.every((row) => row[at] === first[at])) dropped.push(at)
  const same = dropped.toSorted((a, b) => a - b).map((at) => `${head[at] ?? ''} ${first[at] ?? ''}`)
  return { rows: left(), same: same.length === 0 ? '' : `All of them: ${same.join(', ')}` }
}

/** Renders a host table. `columns` is the terminal width, or 0 without a terminal. */
export const renderHostTable = (table: HostTable, columns: number): readonly string[] => {
  const { rows, same } = dropUniformColumns([table.head, ...groupSimilarRows(table)], columns)
  return [...alignColumns(rows, columns), ...(same === '' ? [] : [same])]
}
