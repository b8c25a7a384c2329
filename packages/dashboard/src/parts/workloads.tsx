import { useSectionQuery, usePollingRound } from '../live/page-context.ts'
import { TableSection } from './table.tsx'

/** A cluster's workloads and volumes, problems first. */
export const Workloads = ({ name }: { readonly name: string }) => {
  const read = useSectionQuery('workload.list', { params: { name } }, usePollingRound(30_000))
  const rows = (read.value?.items ?? []).map(
    ({ kind, namespace, name: own, state, problem, isComplete }) => ({
      key: [kind, namespace, own].join(),
      isSoft: isComplete,
      cells: () => [`${namespace}/${own}`, kind, problem ?? state],
    }),
  )
  return (
    <TableSection
      title="Workloads and volumes"
      read={read}
      columns={[['Name', 2], ['Kind'], ['State', 3]]}
      rows={rows}
    />
  )
}
