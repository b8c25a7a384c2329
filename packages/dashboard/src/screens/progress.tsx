import type { Outline, RunShown } from '@drover/protocol'
import {
  isUnsuccessful,
  asSentence,
  canLose,
  count,
  groupAlike,
  type Mark,
  render,
  shortNames,
  span,
  stepsDone,
  stepsOf,
  tellingWaits,
  waitText,
} from '@drover/protocol/say'
import { usePage, useRemedy } from '../live/page.ts'
import { Act } from '../parts/act.tsx'
import { Answer } from '../parts/answer.tsx'
import { doesOf } from '../parts/changes.tsx'
import { moment } from '../words.ts'

type Props = { readonly run: RunShown; readonly outline: Outline; readonly again: () => void }
type Told = readonly [Mark, string, ...string[]]

const lastFailed = ({ orders }: RunShown) => orders.findLast(isUnsuccessful)

const whenDone = ({ run, outline }: Props): Told => {
  const { after, cluster } = outline
  const took = `This plan ${doesOf(outline)}: ${count(stepsDone(run), 'step')} in ${span((run.endedAt ?? 0) - run.startedAt)}.`
  const left =
    run.left === undefined
      ? []
      : [`Silent, and get what they missed when they are back: ${shortNames(run.left)}.`]
  const is =
    after === null
      ? `Drover no longer has ${cluster}`
      : `${cluster} has ${count(after.servers.length, 'server')} and ${canLose(after.tolerates)}`
  return ['done', `Done: ${is}.`, took, ...left]
}

const whenStopped = ({ run }: Props, remedy: ReturnType<typeof useRemedy>): Told => {
  const { said, state, back } = run
  const far = `${String(stepsDone(run))} of ${String(stepsOf(run))} steps are done`
  const way = back === undefined ? [] : [asSentence(render(back))]
  if (said === null)
    return [
      'next',
      `This run was ${state === 'superseded' ? 'replaced by a newer one' : 'stopped'}; ${far}.`,
      ...way,
    ]
  if (state === 'paused') return ['wait', `This run is paused; ${far}.`, ...way]
  const next = remedy(said) ?? lastFailed(run)?.remedy ?? ''
  return [
    'ask',
    asSentence(`The run asks you what to do: ${render(said)}`),
    ...(next === '' ? [] : [asSentence(`Next: ${next}`)]),
    ...way,
  ]
}

const whenGoing = ({ run, outline }: Props, now: number): Told => {
  const waits = groupAlike(tellingWaits(run.waits), ({ reason, on }) => ({ said: reason, on }))
  return [
    'work',
    `This run ${doesOf(outline)}; ${String(stepsDone(run))} of ${String(stepsOf(run))} steps are done.`,
    ...waits
      .slice(0, 4)
      .map(({ on, said, all: [wait] }) => `${shortNames(on)}: ${waitText({ ...wait, reason: said }, now)}.`),
    ...(run.dials.length === 0
      ? []
      : [
          `A browser can't test the new firewall rules. In one of your networks, run \`drover pause ${run.id}; drover resume ${run.id} --wait\`.`,
        ]),
  ]
}

const Buttons = ({ run: { id, state, said }, again }: Props) => {
  const ask = { params: { id } }
  const held = said?.code === 'finding.drain-held' ? String(said.args['host']) : undefined
  return (
    <>
      {state === 'paused' && (
        <Act first route="run.resume" ask={ask} onDone={again}>
          Resume
        </Act>
      )}
      {['asking', 'failed', 'cancelled'].includes(state) && (
        <Act first route="run.retry" ask={{ ...ask, query: {} }} onDone={again}>
          Try again
        </Act>
      )}
      {state === 'asking' && held !== undefined && (
        <Act route="run.retry" ask={{ ...ask, query: { forceDrain: held } }} onDone={again}>
          Delete the pods of {held} by force
        </Act>
      )}
      {['running', 'waiting'].includes(state) && (
        <Act route="run.pause" ask={ask} onDone={again}>
          Pause
        </Act>
      )}
      {['running', 'waiting', 'asking', 'paused'].includes(state) && (
        <Act route="run.cancel" ask={ask} onDone={again}>
          Stop after the current steps
        </Act>
      )}
    </>
  )
}

/** Shows a run's progress, with buttons to pause, resume, retry or stop it. */
export const Progress = (props: Props) => {
  const [{ now }, { run }] = [usePage(), props]
  const remedy = useRemedy([run])
  const isGoing = run.state === 'running' || run.state === 'waiting'
  const [mark, sentence, ...lines] = isGoing
    ? whenGoing(props, now)
    : run.state === 'done'
      ? whenDone(props)
      : whenStopped(props, remedy)
  const evidence =
    mark === 'ask' ? (lastFailed(run)?.evidence ?? '').trim().split('\n').slice(-8).join('\n') : ''
  return (
    <Answer mark={mark} sentence={sentence} lines={lines}>
      {evidence !== '' && (
        <pre class="command" tabIndex={0} role="region" aria-label="What the step said">
          {evidence}
        </pre>
      )}
      <p class="does">
        <Buttons {...props} />
        <span class="soft">
          Approved by {run.approvedBy} at {moment(run.startedAt, now)}.
          {isGoing && run.dials.length === 0 && ' Nothing for you to do.'}
        </span>
      </p>
    </Answer>
  )
}
