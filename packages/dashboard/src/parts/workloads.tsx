import { useSectionQuery, usePollingRound, withReportedError } from '../live/page-context.ts'
import { TableSection } from './table.tsx'
import { FormattedText } from './text.tsx'

/** A cluster's workloads and volumes, problems first. */
export const Workloads = ({ name }: { readonly name: string }) => {
  const read = withReportedError(
    useSectionQuery('workload.list', { params: { name } }, usePollingRound(30_000)),
  )
  const rows = (read.value?.items ?? []).map(
    ({ kind, namespace, name: own, state, problem, isComplete }) => ({
      key: [kind, namespace, own].join(),
      isSoft: isComplete,
      cells: () => [`${namespace}/${own}`, kind, <FormattedText>{problem ?? state}</FormattedText>],
    }),
  )
  const omitted = read.value?.omitted ?? 0
  if (omitted > 0) rows.push({ key: '', isSoft: true, cells: () => [`and ${String(omitted)} more`] })
  return (
    <TableSection
      title="Workloads and volumes"
      read={read}
      columns={[['Name', 2], ['Kind'], ['State', 3]]}
      rows={rows}
    />
  )
}
