import { useState } from 'preact/hooks'
import type { ClusterConditions, ClusterOverview, Condition } from '@drover/protocol'
import { type QueryResult, useQuery, usePage } from '../live/page-context.ts'
import { formatDateTime } from '../format.ts'
import { ActionButton } from './action-button.tsx'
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
const RepairButton = ({ name }: { readonly name: string }) => (
  <p class="does">
    <ActionButton first route="cluster.forecast" ask={{ params: { name }, query: {}, body: {} }}>
      Plan the repair…
    </ActionButton>
  </p>
)

const Transition = ({ condition, cluster }: { readonly condition: Condition; readonly cluster: string }) => {
  const { type, status, reason, hosts, lastTransitionTime } = condition
  return (
    <>
      {type} became {status} ({reason}) <Time at={lastTransitionTime} as="ago" />
      {hosts.length > 0 && [' on ', <HostLinks hosts={hosts} all={`/hosts?cluster=${cluster}`} />]}.
      {muteText(condition, usePage().now)}
    </>
  )
}

const Explanation = ({ condition: { message, remedy, evidence } }: { readonly condition: Condition }) => (
  <>
    <p>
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
  </>
)

/** Returns a host's conditions. Without a name it returns those of any host, for their types. */
const hostConditionsOf = (report: ClusterConditions | null, host: string | undefined): readonly Condition[] =>
  report?.hosts.find(({ name }) => host === undefined || name === host)?.conditions ?? []

const AllConditions = ({
  cluster,
  host,
  query: { value, refusal, again },
}: Props & { readonly query: QueryResult<ClusterConditions> }) => {
  const { now } = usePage()
  if (value === null) return <p>{refusal?.message ?? 'Loading…'}</p>
  const ofHost = hostConditionsOf(value, host)
  const shown = host === undefined ? value.conditions : ofHost
  const rows = shown.map((one) => ({
    key: one.type,
    cells: () => [one.type, one.status, <FormattedText>{one.message + muteText(one, now)}</FormattedText>],
  }))
  const all = [...shown, ...ofHost].map(({ type }) => type)
  const failing = problemsOf({ cluster, host }).flatMap(({ type }) => (all.includes(type) ? type : []))
  return (
    <>
      <Table columns={[['Condition', 2], ['Status'], ['Message', 3]]} rows={rows} />
      <MuteForm cluster={cluster.name} host={host} types={[...failing, ...all]} onDone={again} />
    </>
  )
}

const rootCausesOf = (all: readonly Condition[]): readonly Condition[] => {
  const problems = all.filter(({ status }) => status !== 'True')
  const roots = problems.filter(({ causedBy }) => causedBy === undefined)
  return (roots.length > 0 ? roots : problems).slice(0, MAX_PROBLEMS)
}

/**
 * The conditions of a cluster or of one of its hosts: the root causes, and the complete list. A cluster's
 * summaries already explain its problems. A host's are loaded, because the overview has only the text of the
 * first host with each fault.
 */
export const Conditions = ({ cluster, host }: Props) => {
  const [[isOpen, setOpen], { name }] = [useState(false), cluster]
  const problems = problemsOf({ cluster, host })
  const isNeeded = isOpen || (host !== undefined && problems.length > 0)
  const query = useQuery('condition.list', isNeeded ? { params: { name } } : null, JSON.stringify(problems))
  const shown = rootCausesOf(host === undefined ? problems : hostConditionsOf(query.value, host))
  return (
    <Section title="Conditions">
      {shown.length > 0 && (
        <ul class="items">
          {shown.map((condition) => (
            <li>
              <p>
                <StatusIcon is={condition.status === 'False' ? 'lost' : 'silent'} />
                <Transition condition={condition} cluster={name} />
              </p>
              {host !== undefined && <Explanation condition={condition} />}
            </li>
          ))}
        </ul>
      )}
      {shown.some(({ command }) => command === `drover apply ${name}`) && <RepairButton name={name} />}
      <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>All conditions and mutes</summary>
        {isOpen && <AllConditions cluster={cluster} host={host} query={query} />}
      </details>
    </Section>
  )
}
