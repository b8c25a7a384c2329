import type { PlanOutline, RunResponse } from '@drover/protocol'
import type { ClaimOutcome } from '@drover/protocol/volumes'
import {
  affectedClaims,
  describeClaimResult,
  isStepUnsuccessful,
  ensureFullStop,
  formatServerCount,
  pluralize,
  groupSimilar,
  type StatusIconKind,
  formatMessage,
  formatNameList,
  formatDuration,
  countDoneSteps,
  countTotalSteps,
  withoutRunningStepWaits,
  formatWait,
} from '@drover/protocol/summary'
import { usePage } from '../live/page-context.ts'
import { ActionButton } from '../parts/action-button.tsx'
import { StatusHeadline, useIsCurrent } from '../parts/headline.tsx'
import { describePlanActions } from '../parts/plan-history.tsx'
import { formatDateTime } from '../format.ts'

type Props = {
  readonly run: RunResponse
  readonly outline: PlanOutline
  /** The claims of a recovery, with their results so far. */
  readonly claims: readonly ClaimOutcome[]
  readonly again: () => void
}
type ProgressSummary = readonly [StatusIconKind, string, ...string[]]

const lastFailed = ({ orders }: RunResponse) => orders.findLast(isStepUnsuccessful)

const evidenceOf = (run: RunResponse): string =>
  run.state === 'done' ? '' : (lastFailed(run)?.evidence ?? '').trim().split('\n').slice(-8).join('\n')

const isLeft = ({ result }: ClaimOutcome): boolean => result === 'left'

const describeClaim = (one: ClaimOutcome, now: number): string =>
  one.backup && one.result === 'done' && one.reason === undefined
    ? `${describeClaimResult(one)} Its data is from ${formatDateTime(one.backup.at, now)}.`
    : describeClaimResult(one)

const summarizeFinishedRun = ({ run, outline, claims }: Props): ProgressSummary => {
  const { after, cluster } = outline
  const took = `${pluralize(countDoneSteps(run), 'step')} in ${formatDuration((run.endedAt ?? 0) - run.startedAt)}.`
  const left =
    run.left === undefined
      ? []
      : [`These unreachable hosts catch up when they reconnect: ${formatNameList(run.left)}.`]
  const outcome =
    after === null
      ? `Drover no longer manages ${cluster}`
      : `${cluster} has ${formatServerCount(after.servers.length, after.tolerates)}`
  return [
    claims.some(isLeft) ? 'ask' : 'done',
    `Completed the plan that ${describePlanActions(outline)}.`,
    `${took} ${outcome}.`,
    ...left,
    ...run.orders.flatMap(({ notes = [] }) => notes.map((note) => formatMessage(note))),
  ]
}

const describeProgress = (run: Props['run']): string =>
  `${String(countDoneSteps(run))} of ${String(countTotalSteps(run))} steps are done`

const summarizeStoppedRun = ({ run }: Props): ProgressSummary => {
  const { said: message, state, back } = run
  const progress = describeProgress(run)
  const rollbackHint = back === undefined ? [] : [ensureFullStop(formatMessage(back))]
  if (message === null)
    return [
      'next',
      `This run was ${state === 'superseded' ? 'replaced by a newer one' : 'stopped'}; ${progress}.`,
      ...rollbackHint,
    ]
  if (state === 'paused') return ['wait', `This run is paused; ${progress}.`, ...rollbackHint]
  const next = message.nextStep ?? lastFailed(run)?.remedy ?? ''
  return [
    'ask',
    ensureFullStop(`The run needs attention: ${formatMessage(message)}`),
    ...(next === '' ? [] : [ensureFullStop(`Next: ${next}`)]),
    ...rollbackHint,
  ]
}

const summarizeActiveRun = ({ run, outline }: Props, now: number): ProgressSummary => {
  const waits = groupSimilar(withoutRunningStepWaits(run.waits), ({ reason, on }) => ({ said: reason, on }))
  return [
    'work',
    `${describeProgress(run)}. This run ${describePlanActions(outline)}.`,
    ...waits
      .slice(0, 4)
      .map(
        ({ on, said: message, all: [wait] }) =>
          `${formatNameList(on)}: ${formatWait({ ...wait, reason: message }, now)}.`,
      ),
    ...(run.dials.length === 0
      ? []
      : [
          `A browser can't test the new firewall rules. In one of your networks, run \`drover pause ${run.id}; drover resume ${run.id} --wait\`.`,
        ]),
  ]
}

const SKIPPABLE =
  /^(?:wait\.(?:workloads|volumes)(?:\.shared|\.unreadable)?|finding\.(?:workloads|volumes)-\w+)$/

const SkipWaitButton = ({ run: { id, said: message, waits }, again }: Props) =>
  [message, ...waits.map(({ reason }) => reason)].some((one) => SKIPPABLE.test(one?.code ?? '')) ? (
    <ActionButton route="run.retry" request={{ params: { id }, query: { skipWait: 'true' } }} onDone={again}>
      Go on without waiting
    </ActionButton>
  ) : null

const LeftClaimsLink = ({ run, claims }: Props) =>
  claims.some(isLeft) && (
    <a class="button" href={`/c/${run.cluster}/snapshots`}>
      See the volumes
    </a>
  )

const Buttons = ({ run: { id, state, said: message, continueWith }, again }: Props) => {
  const request = { params: { id } }
  if (continueWith === `drover cancel ${id}`)
    return (
      <ActionButton first route="run.cancel" request={request} onDone={again}>
        End this run
      </ActionButton>
    )
  const blockedHost = message?.code === 'finding.drain-held' ? String(message.args['host']) : undefined
  return (
    <>
      {state === 'paused' && (
        <ActionButton first route="run.resume" request={request} onDone={again}>
          Resume
        </ActionButton>
      )}
      {['asking', 'failed', 'cancelled'].includes(state) && (
        <ActionButton first route="run.retry" request={{ ...request, query: {} }} onDone={again}>
          Try again
        </ActionButton>
      )}
      {state === 'asking' && blockedHost !== undefined && (
        <ActionButton
          route="run.retry"
          request={{ ...request, query: { forceDrain: blockedHost } }}
          onDone={again}
        >
          Delete the pods of {blockedHost} by force
        </ActionButton>
      )}
      {['running', 'waiting'].includes(state) && (
        <ActionButton route="run.pause" request={request} onDone={again}>
          Pause
        </ActionButton>
      )}
      {['running', 'waiting', 'asking', 'paused'].includes(state) && (
        <ActionButton route="run.cancel" request={request} onDone={again}>
          Stop after the current steps
        </ActionButton>
      )}
    </>
  )
}

const NothingToDo = ({ run }: Props) => useIsCurrent() && run.dials.length === 0 && ' Nothing for you to do.'

/** Shows a run's progress, with buttons to pause, resume, retry or stop it. */
export const RunProgress = (props: Props) => {
  const { now } = usePage()
  const { run, claims } = props
  const isActive = run.state === 'running' || run.state === 'waiting'
  const [mark, sentence, ...lines] = isActive
    ? summarizeActiveRun(props, now)
    : run.state === 'done'
      ? summarizeFinishedRun(props)
      : summarizeStoppedRun(props)
  const evidence = mark === 'ask' ? evidenceOf(run) : ''
  return (
    <StatusHeadline
      mark={mark}
      sentence={sentence}
      lines={[...lines, ...affectedClaims(claims).map((one) => describeClaim(one, now))]}
    >
      {evidence !== '' && (
        <pre class="command" tabIndex={0} role="region" aria-label="Output of the step">
          {evidence}
        </pre>
      )}
      <p class="does">
        <Buttons {...props} />
        <SkipWaitButton {...props} />
        <LeftClaimsLink {...props} />
        <span class="soft">
          Approved by {run.approvedBy} at {formatDateTime(run.startedAt, now)}.
          {isActive && <NothingToDo {...props} />}
        </span>
      </p>
    </StatusHeadline>
  )
}
