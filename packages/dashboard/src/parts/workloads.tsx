import { useQuery, usePollingRound } from '../live/page-context.ts'
import { TableSection } from './table.tsx'

/** A cluster's workloads and volumes, problems first. */
export const Workloads = ({ name }: { readonly name: string }) => {
  const list = useQuery('workload.list', { params: { name } }, usePollingRound(30_000)).value
  const rows = (list?.items ?? []).map(({ kind, namespace, name: own, state, problem, isComplete }) => ({
    key: [kind, namespace, own].join(),
    isSoft: isComplete,
    cells: () => [`${namespace}/${own}`, kind, problem ?? state],
  }))
  return (
    <TableSection title="Workloads and volumes" columns={[['Name', 2], ['Kind'], ['State', 3]]} rows={rows} />
  )
}
