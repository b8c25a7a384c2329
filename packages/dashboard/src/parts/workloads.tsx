import { useQuery, usePage } from '../live/page-context.ts'
import { Section } from './section.tsx'
import { Table } from './table.tsx'

/** A cluster's workloads and volumes, problems first. */
export const Workloads = ({ name }: { readonly name: string }) => {
  const list = useQuery('workload.list', { params: { name } }, Math.floor(usePage().now / 30_000)).value
  const rows = (list?.items ?? []).map(({ kind, namespace, name: own, state, problem, isComplete }) => ({
    key: [kind, namespace, own].join(),
    isSoft: isComplete,
    cells: () => [`${namespace}/${own}`, kind, problem ?? state],
  }))
  return (
    rows.length > 0 && (
      <Section title="Workloads and volumes">
        <Table columns={[['Name', 2], ['Kind'], ['State', 3]]} rows={rows} />
      </Section>
    )
  )
}
