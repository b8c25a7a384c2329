import { useState } from 'preact/hooks'
import type { ClusterOverview, Condition } from '@drover/protocol'
import { useQuery, usePage } from '../live/page-context.ts'
import { formatDateTime } from '../format.ts'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { MuteForm } from './mute-form.tsx'
import { Section } from './section.tsx'
import { StatusIcon } from './status-icon.tsx'
import { Table } from './table.tsx'
import { FormattedText, HostLinks, Time } from './text.tsx'

type Props = { readonly cluster: ClusterOverview; readonly host?: string | undefined }

const MAX_PROBLEMS = 10

/** Returns the conditions of a cluster that aren't True, or those of them that concern a host. */
export const problemsOf = ({ cluster, host }: Props): readonly Condition[] =>
  (cluster.conditions ?? []).filter(({ hosts }) => host === undefined || hosts.includes(host))

const muteText = ({ muted }: Condition, now: number): string =>
  muted === null
    ? ''
    : ` Muted by ${muted.by}${muted.until === null ? '' : ` until ${formatDateTime(muted.until, now)}`}: ${muted.reason}`

/** Plans the approved spec again, as `drover apply CLUSTER` does. */
const RepairButton = ({ name }: { readonly name: string }) => {
  const spec = useQuery('cluster.spec', useHasPermission('operate') ? { params: { name } } : null).value
  return (
    spec && (
      <p class="does">
        <ActionButton
          first
          route="cluster.forecast"
          ask={{ params: { name }, body: { spec: spec.text, files: spec.files } }}
        >
          Plan the repair…
        </ActionButton>
      </p>
    )
  )
}

const Problem = ({ condition, cluster }: { readonly condition: Condition; readonly cluster: string }) => {
  const { type, status, message, remedy, evidence, hosts, lastTransitionTime } = condition
  return (
    <li>
      <p>
        <StatusIcon is={status === 'False' ? 'lost' : 'silent'} />
        <b>
          <FormattedText>{message}</FormattedText>
        </b>{' '}
        <FormattedText>{remedy ?? ''}</FormattedText>
      </p>
      {evidence !== null && (
        <p>
          <code>{evidence}</code>
        </p>
      )}
      <p class="soft">
        {type} became {status} <Time at={lastTransitionTime} as="ago" />
        {hosts.length > 0 && [' on ', <HostLinks hosts={hosts} all={`/hosts?cluster=${cluster}`} />]}.
        {muteText(condition, usePage().now)}
      </p>
    </li>
  )
}

const AllConditions = ({ cluster, host }: Props) => {
  const { now } = usePage()
  const request = { params: { name: cluster.name } }
  const { value, refusal, again } = useQuery('condition.list', request, JSON.stringify(cluster.conditions))
  if (value === null) return <p>{refusal?.message ?? 'Loading…'}</p>
  const ofHost = value.hosts.find(({ name }) => host === undefined || name === host)?.conditions ?? []
  const shown = host === undefined ? value.conditions : ofHost
  const rows = shown.map((one) => ({
    key: one.type,
    cells: () => [one.type, one.status, <FormattedText>{one.message + muteText(one, now)}</FormattedText>],
  }))
  const types = [...problemsOf({ cluster, host }), ...shown, ...ofHost]
    .map(({ type }) => type)
    .filter((type) => host === undefined || ofHost.some((one) => one.type === type))
  return (
    <>
      <Table columns={[['Condition', 2], ['Status'], ['Message', 3]]} rows={rows} />
      <MuteForm cluster={cluster.name} host={host} types={types} onDone={again} />
    </>
  )
}

/**
 * The conditions of a cluster, or of one of its hosts: the root causes with their remedies, and the complete
 * list. That is loaded on request, because it covers every host.
 */
export const Conditions = ({ cluster, host }: Props) => {
  const [isOpen, setOpen] = useState(false)
  const problems = problemsOf({ cluster, host })
  const roots = problems.filter(({ causedBy }) => causedBy === undefined)
  const shown = (roots.length > 0 ? roots : problems).slice(0, MAX_PROBLEMS)
  return (
    <Section title="Conditions">
      <ul class="items">
        {shown.map((condition) => (
          <Problem condition={condition} cluster={cluster.name} />
        ))}
      </ul>
      {shown.some(({ command }) => command === `drover apply ${cluster.name}`) && (
        <RepairButton name={cluster.name} />
      )}
      <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>All conditions and mutes</summary>
        {isOpen && <AllConditions cluster={cluster} host={host} />}
      </details>
    </Section>
  )
}
