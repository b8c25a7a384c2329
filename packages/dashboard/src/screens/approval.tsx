import { useState } from 'preact/hooks'
import type { PlanResponse, PlanOutline } from '@drover/protocol'
import {
  ensureFullStop,
  formatServerCount,
  pluralize,
  formatMessage,
  formatNameList,
  groupSimilar,
  type PlanStepGroup,
  planRiskWarnings,
} from '@drover/protocol/summary'
import type { RequestError } from '../live/api.ts'
import { useQuery, usePage } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { StatusHeadline } from '../parts/headline.tsx'
import { describePlanActions } from '../parts/plan-history.tsx'
import { Checkbox, useField } from '../parts/field.tsx'
import { Findings, findingTexts } from '../parts/findings.tsx'
import { capitalize, formatDateTime } from '../format.ts'
import { type Consent, RecoveryConsent } from './recovery-consent.tsx'

/** The props for showing a plan that isn't approved yet. `again` refetches the plan's state. */
export type ApprovalProps = {
  readonly plan: PlanResponse
  readonly outline: PlanOutline
  readonly lines: readonly PlanStepGroup[]
  readonly again: () => void
}

const planHeadline = (outline: PlanOutline): string => {
  const { before, after, cluster } = outline
  const so =
    after && after.tolerates !== (before?.tolerates ?? 0)
      ? `, so ${cluster} will have ${formatServerCount(after.servers.length, after.tolerates)}`
      : ''
  return `This plan ${describePlanActions(outline)}${so}.`
}

/** The notes that say what a plan loses or leaves behind. They stand above its button, and the others below. */
const LOSS_NOTE = /^finding\.(?:to-etcd|restore-age|left-behind|not-inspected|volumes?-(?!retained))/

export const isLossNote = ({ level, said }: PlanResponse['findings'][number]): boolean =>
  level === 'note' && LOSS_NOTE.test(said.code)

const ABSENCE_WAIT = /^wait\.(?:offline|away|leave\.offline)/

/** Lists what a plan interrupts or loses, and the unreachable hosts that it needs. */
const risksOf = ({ plan, lines }: ApprovalProps): readonly string[] => {
  const waits = plan.phases
    .flatMap((phase) => [...phase.lines.flatMap((line) => line.waits), ...phase.waits])
    .filter(({ reason }) => ABSENCE_WAIT.test(reason.code))
  return [
    ...findingTexts(plan.findings.filter(isLossNote), 'note'),
    ...planRiskWarnings(lines).map(formatMessage),
    ...groupSimilar(waits, ({ reason, on }) => ({ said: reason, on })).map(
      ({ on, said }) => `${formatNameList(on)}: ${formatMessage(said)}`,
    ),
  ].map(ensureFullStop)
}

const PlanAgain = ({ outline: { id, cluster, hasSpec } }: Pick<ApprovalProps, 'outline'>) => {
  const spec = useQuery('forecast.spec', hasSpec ? { params: { id } } : null).value
  const exists = usePage().live.clusters.some(({ name }) => name === cluster)
  return (
    <p class="does">
      {spec && (
        <ActionButton
          first
          route="cluster.forecast"
          request={{
            params: { name: cluster },
            query: { base: spec.revision },
            body: { spec: spec.text, files: spec.files },
          }}
        >
          Plan again
        </ActionButton>
      )}
      <a href={hasSpec ? `${exists ? `/c/${cluster}/spec` : '/new'}?plan=${id}` : `/c/${cluster}`}>
        {hasSpec ? 'Edit its spec' : `Back to ${cluster}`}
      </a>
    </p>
  )
}

const ApprovalForm = ({
  plan,
  outline,
  again,
  onStale,
}: ApprovalProps & { readonly onStale: (why: string) => void }) => {
  const { id, hash, cluster, createdBy, createdAt } = plan
  const { now } = usePage()
  const typed = useField()
  const [ticked, setTicked] = useState<readonly number[]>([])
  const [consent, setConsent] = useState<Consent>({})
  const mayApprove = useHasPermission(outline.right)
  const asks = findingTexts(plan.findings, 'asks')
  const byline = `Planned by ${createdBy} at ${formatDateTime(createdAt, now)}.`
  if (!mayApprove)
    return (
      <>
        <Findings findings={plan.findings.filter(({ level }) => level === 'asks')} />
        <p class="soft">
          {byline} {outline.right === 'admin' ? 'An admin' : 'An operator or an admin'} can approve this.
        </p>
      </>
    )
  const isNamed = !outline.isFinal || typed.value.trim() === cluster
  const disabledReason = asks.every((_, at) => ticked.includes(at))
    ? !isNamed && `Type ${cluster} first.`
    : 'Tick every box first.'
  const onRefused = ({ problem, message }: RequestError): boolean => {
    if (problem.code === 'forecast.stale') onStale(message)
    again()
    return false
  }
  return (
    <>
      {asks.map((text, at) => (
        <Checkbox
          is={ticked.includes(at)}
          set={(is) => setTicked(is ? [...ticked, at] : ticked.filter((one) => one !== at))}
        >
          {text}
        </Checkbox>
      ))}
      {plan.recovery && <RecoveryConsent recovery={plan.recovery} consent={consent} set={setConsent} />}
      {outline.isFinal && (
        <label>
          Type <b>{cluster}</b> to confirm <input autocomplete="off" {...typed} />
        </label>
      )}
      <p class="does">
        <ActionButton
          first
          route="forecast.approve"
          request={{ params: { id }, body: { hash, ...consent } }}
          disabledReason={disabledReason}
          onDone={again}
          onRefused={onRefused}
        >
          Approve {outline.steps > 0 && pluralize(outline.steps, 'step')}
        </ActionButton>
        <ActionButton route="forecast.discard" request={{ params: { id } }} onDone={again}>
          Discard
        </ActionButton>
        <span class="soft">{byline} You approve what is shown here, and nothing else.</span>
      </p>
    </>
  )
}

const explainObsoletePlan = (
  { state, cluster }: PlanOutline,
  stale: string | null,
): readonly string[] | null => {
  if (state === 'discarded') return ['This plan has been discarded.']
  if (state === 'overtaken') return ['This plan is out of date.', `There is a newer one for ${cluster}.`]
  return stale === null
    ? null
    : ['This plan is out of date.', `${ensureFullStop(capitalize(stale))} Nothing was done.`]
}

const QuietPlan = ({ plan: { id, cluster, changesText }, outline, again }: ApprovalProps) => {
  if (outline.state === 'approved')
    return (
      <StatusHeadline mark="done" sentence={`The spec's text is saved. Nothing changed on ${cluster}.`} />
    )
  if (!changesText)
    return <StatusHeadline mark="well" sentence={`Nothing to do: ${cluster} matches this spec.`} />
  return (
    <StatusHeadline mark="ask" sentence="This plan changes only the spec's comments or layout.">
      <p class="does">
        <ActionButton first route="forecast.save-text" request={{ params: { id } }} onDone={again}>
          Save the text
        </ActionButton>
      </p>
    </StatusHeadline>
  )
}

/** Shows what a plan would do. This is the only place on the page where a plan can be approved. */
export const PlanApproval = (props: ApprovalProps) => {
  const { plan, outline } = props
  const [stale, setStale] = useState<string | null>(null)
  const [sentence, ...why] = explainObsoletePlan(outline, stale) ?? []
  const fatal = findingTexts(plan.findings, 'fatal')
  if (sentence !== undefined)
    return (
      <StatusHeadline mark="next" sentence={sentence} lines={why}>
        <PlanAgain outline={outline} />
      </StatusHeadline>
    )
  if (fatal.length > 0)
    return (
      <StatusHeadline mark="lost" sentence="This plan can't be approved." lines={fatal}>
        <PlanAgain outline={outline} />
      </StatusHeadline>
    )
  if (plan.quiet || outline.state === 'approved') return <QuietPlan {...props} />
  return (
    <StatusHeadline
      mark="ask"
      sentence={planHeadline(outline)}
      lines={[...risksOf(props), ...(plan.recovery?.text ?? [])]}
    >
      <ApprovalForm {...props} onStale={setStale} />
    </StatusHeadline>
  )
}
