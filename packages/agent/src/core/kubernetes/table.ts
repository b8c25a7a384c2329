import * as z from 'zod'

/** An Accept header that requests the compact Table format that kubectl prints, falling back to the full list. */
export const TABLE_ACCEPT_HEADER = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json'

const TableSchema = z.lazy(() =>
  z.object({
    kind: z.literal('Table'),
    columnDefinitions: z.array(z.object({ name: z.string() })),
    rows: z.array(z.object({ cells: z.array(z.unknown()) })).nullable(),
  }),
)

/**
 * Looks up a cell of a Kubernetes Table row by column name. A cell that is neither text nor a number reads as
 * empty.
 */
export type KubeTableRow = (column: string) => string

/** Returns the rows of a Kubernetes Table response, or null if the value isn't a Table. */
export const parseKubeTableRows = (value: unknown): readonly KubeTableRow[] | null => {
  const table = TableSchema.safeParse(value)
  if (!table.success) return null
  const at = new Map(table.data.columnDefinitions.map((column, index) => [column.name, index]))
  return (table.data.rows ?? []).map(({ cells }) => (column) => {
    const cell = cells[at.get(column) ?? -1]
    return typeof cell === 'string' || typeof cell === 'number' ? String(cell) : ''
  })
}
