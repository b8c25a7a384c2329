import { useMemo, useRef } from 'preact/hooks'
import type { ClusterShape, PlanOutline } from '@drover/protocol'
import { pluralize, formatNameList, buildPlanStepGroups, lacksSuccessor } from '@drover/protocol/summary'
import { useQuery, usePage, usePollingRound, useRunChanges } from '../live/page-context.ts'
import { useForgetApprovedDraft } from '../live/spec-draft.ts'
import { Loading } from '../parts/headline.tsx'
import { FindingSection } from '../parts/findings.tsx'
import { RunTimeline } from '../parts/run-timeline.tsx'
import { Section } from '../parts/section.tsx'
import { StepTable } from '../parts/step-table.tsx'
import { TableSection } from '../parts/table.tsx'
import { FormattedText, BoldText } from '../parts/text.tsx'
import { isLossNote, PlanApproval, type ApprovalProps } from './approval.tsx'
import { ChooseSuccessor } from './host-actions.tsx'
import { RunProgress } from './progress.tsx'

const namesOf = (names: readonly string[]): string =>
  names.length > 4 ? `${String(names.length)}: ${formatNameList(names)}` : formatNameList(names)

const COMPARISON_ROWS: readonly (readonly [string, (shape: ClusterShape) => string])[] = [
  ['Servers', ({ servers }) => namesOf(servers)],
  ['Agents', ({ agents }) => namesOf(agents)],
  ['Tolerates', ({ tolerates }) => (tolerates === 0 ? '' : pluralize(tolerates, 'failure'))],
  ['Datastore', ({ datastore }) => (datastore === 'etcd' ? 'etcd' : 'SQLite')],
  ['k3s', ({ version }) => version],
]

const BeforeAndAfter = ({ outline: { before, after } }: { readonly outline: PlanOutline }) => {
  const rows = COMPARISON_ROWS.flatMap(([key, of]) => {
    const [now = '', then = ''] = [before, after].map((shape) => (shape && of(shape)) || 'none')
    const cells = () => [key, <FormattedText>{now}</FormattedText>, <BoldText>{then}</BoldText>]
    return now === then ? [] : { key, cells }
  })
  return (
    <TableSection title="Changes" kind="steps" columns={[['What'], ['Now', 2], ['After', 3]]} rows={rows} />
  )
}

const SpecDiff = ({ plan }: Pick<ApprovalProps, 'plan'>) => {
  const diffs = plan.diffs?.spec ?? []
  return (
    diffs.length > 0 && (
      <Section title="Spec changes">
        {diffs.map(({ name, lines, omitted }) => (
          <pre class="command" tabIndex={0} role="region" aria-label={`Changes to the ${name}`}>
            {[
              ...(name === 'spec' ? [] : [`${name}:`]),
              ...lines,
              ...(omitted === 0 ? [] : [`… and ${pluralize(omitted, 'more line')}`]),
            ].join('\n')}
          </pre>
        ))}
      </Section>
    )
  )
}

const UnapprovedPlan = (props: Omit<ApprovalProps, 'lines'>) => {
  const { plan, outline } = props
  const lines = useMemo(() => buildPlanStepGroups(plan, null), [plan])
  const notes = plan.findings.filter((one) => one.level === 'note' && !isLossNote(one))
  if (plan.recovery && outline.state === 'waiting' && lacksSuccessor(plan))
    return <ChooseSuccessor cluster={plan.cluster} lost={plan.recovery.hosts} />
  return (
    <>
      <PlanApproval {...props} lines={lines} />
      <SpecDiff plan={plan} />
      <BeforeAndAfter outline={outline} />
      {lines.length > 0 && (
        <Section title="Steps">
          <StepTable lines={lines} isRun={false} />
          <p class="soft">
            A failed step is undone and retried up to {plan.retries} times; then the run needs attention.
            {plan.removesLearner &&
              " A server lost before it's a voter is removed from etcd, so the next can join."}
          </p>
        </Section>
      )}
      <FindingSection title="Notes" of={notes} />
    </>
  )
}

/**
 * Polls a run until it is done. The overview has no progress of steps, and misses a run that starts and ends
 * between two of its updates.
 */
const Running = ({
  plan,
  outline,
  id,
}: Pick<ApprovalProps, 'plan' | 'outline'> & { readonly id: string }) => {
  const { live } = usePage()
  const round = usePollingRound()
  const isDone = useRef(false)
  const isOpen = live.clusters.some(({ run }) => run?.id === id)
  const cause = isDone.current || JSON.stringify([round, isOpen && live.seq])
  const { value: run, again } = useQuery('run.read', { params: { id } }, cause)
  const hasResults = plan.recovery ?? plan.effects?.find(({ kind }) => kind === 'restore-namespace')
  const { value: results } = useQuery('forecast.read', hasResults ? { params: { id: plan.id } } : null, cause)
  const differences = results?.restored?.differences ?? []
  isDone.current = run?.state === 'done'
  const lines = useMemo(() => buildPlanStepGroups(plan, run), [plan, run])
  if (run === null) return <Loading />
  return (
    <>
      <RunProgress run={run} outline={outline} claims={results?.claimResults ?? []} again={again} />
      {differences.length > 0 && (
        <Section title="What differs from the snapshot">
          <ul>
            {differences.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </Section>
      )}
      <RunTimeline run={run} lines={lines} />
      {lines.length > 0 && (
        <Section title="Steps">
          <StepTable lines={lines} isRun />
        </Section>
      )}
    </>
  )
}

/** The plan screen: a preview before approval, and the run's progress afterwards. */
export const PlanScreen = () => {
  const { place, live } = usePage()
  const params = { id: place.name }
  const { pending, run } = live.clusters.find(({ name }) => name === place.cluster) ?? {}
  const { value: plan } = useQuery('forecast.read', { params })
  const { value: outline, ...outlineQuery } = useQuery(
    'forecast.outline',
    { params },
    JSON.stringify([pending, useRunChanges(run ?? null)]),
  )
  useForgetApprovedDraft(outline)
  if (plan === null || outline === null) return <Loading />
  return outline.run === null ? (
    <UnapprovedPlan plan={plan} outline={outline} again={outlineQuery.again} />
  ) : (
    <Running plan={plan} outline={outline} id={outline.run.id} />
  )
}
