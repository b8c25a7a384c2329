import { useState } from 'preact/hooks'
import type { ClusterConditions, ClusterOverview, Condition } from '@drover/protocol'
import { type QueryResult, useQuery, usePage, useSectionQuery } from '../live/page-context.ts'
import { formatDateTime } from '../format.ts'
import { FixButton } from './fix-button.tsx'
import { ListedHeadline } from './headline.tsx'
import { MuteForm } from './mute-form.tsx'
import { Section } from './section.tsx'
import { StatusIcon } from './status-icon.tsx'
import { Table } from './table.tsx'
import { FormattedText, Time } from './text.tsx'

type Props = { readonly cluster: ClusterOverview; readonly host?: string | undefined }

const MAX_PROBLEMS = 10

/**
 * Returns a cluster's conditions that aren't True. With `host`, returns only the conditions that concern that
 * host.
 */
export const problemsOf = ({ cluster, host }: Props): readonly Condition[] =>
  (cluster.conditions ?? []).filter(({ hosts }) => host === undefined || hosts.includes(host))

const muteText = ({ muted }: Condition, now: number): string =>
  muted === null
    ? ''
    : ` Muted by ${muted.by}${muted.until === null ? '' : ` until ${formatDateTime(muted.until, now)}`}: ${muted.reason}`

/** Returns the lines that follow a condition's message: its remedy, and since when it holds. */
export const explainCondition = (condition: Condition, now: number): readonly string[] => {
  const { type, status, remedy, lastTransitionTime } = condition
  const since = `${type} has been ${status} since ${formatDateTime(lastTransitionTime, now)}.`
  return [...(remedy === null ? [] : [remedy]), since + muteText(condition, now)]
}

/** Shows a line from a host exactly as it was reported. */
export const Evidence = ({ text }: { readonly text: string | null | undefined }) =>
  Boolean(text) && (
    <p>
      <code>{text}</code>
    </p>
  )

/**
 * Returns a host's conditions. Without a host name it returns the first host's conditions, for callers that
 * only need the condition types.
 */
const hostConditionsOf = (report: ClusterConditions | null, host: string | undefined): readonly Condition[] =>
  report?.hosts.find(({ name }) => host === undefined || name === host)?.conditions ?? []

const AllConditions = ({
  cluster,
  host,
  query: { value, refusal, again },
}: Props & { readonly query: QueryResult<ClusterConditions> }) => {
  const { now } = usePage()
  if (value === null) return refusal === null && <p>Loading…</p>
  const ofHost = hostConditionsOf(value, host)
  const shown = host === undefined ? value.conditions : ofHost
  const rows = shown.map((one) => ({
    key: one.type,
    cells: () => [
      one.type,
      one.status,
      <Time at={one.lastTransitionTime} />,
      <FormattedText>{one.message + muteText(one, now)}</FormattedText>,
    ],
  }))
  const all = [...shown, ...ofHost].map(({ type }) => type)
  const failing = problemsOf({ cluster, host }).flatMap(({ type }) => (all.includes(type) ? type : []))
  return (
    <>
      <Table columns={[['Condition', 2], ['Status'], ['Since'], ['Message', 2]]} rows={rows} />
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
 * Loads the root causes of a host's problems. The overview isn't enough, because it has only the text of the
 * first host with each fault.
 */
export const useHostFaults = (cluster: ClusterOverview | undefined, host: string) => {
  const problems = cluster === undefined ? [] : problemsOf({ cluster, host })
  const request = cluster !== undefined && problems.length > 0 ? { params: { name: cluster.name } } : null
  const { value, again } = useQuery('condition.list', request, JSON.stringify(problems))
  return { faults: rootCausesOf(hostConditionsOf(value, host)), again }
}

type ConditionsProps = Props & {
  /** The faults that the screen's headline doesn't explain. */
  readonly faults?: readonly Condition[]
  readonly onMute?: () => void
}

/** All conditions of a cluster or of one of its hosts, and their mutes. */
export const Conditions = ({ cluster, host, faults = [], onMute }: ConditionsProps) => {
  const [isOpen, setOpen] = useState(false)
  const { name } = cluster
  const { now } = usePage()
  const query = useSectionQuery(
    'condition.list',
    isOpen ? { params: { name } } : null,
    JSON.stringify(problemsOf({ cluster, host })),
  )
  const again = (): void => (query.again(), onMute?.())
  return (
    <Section title="Conditions" read={query}>
      {faults.length > 0 && (
        <ul class="items">
          {faults.map((condition) => (
            <li>
              <p>
                <StatusIcon is={condition.status === 'False' ? 'lost' : 'silent'} />
                <ListedHeadline sentence={condition.message} lines={explainCondition(condition, now)} />
              </p>
              <Evidence text={condition.evidence} />
              <p class="does">
                <FixButton cluster={name} condition={condition} />
              </p>
            </li>
          ))}
        </ul>
      )}
      <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>All conditions and mutes</summary>
        {isOpen && <AllConditions cluster={cluster} host={host} query={{ ...query, again }} />}
      </details>
    </Section>
  )
}
