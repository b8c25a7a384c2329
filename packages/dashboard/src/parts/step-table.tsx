import {
  isStepUnsuccessful,
  formatServerCount,
  type StatusIconKind,
  formatMessage,
  formatMessageGroup,
  formatNameList,
  formatDuration,
  type PlanStepGroup,
} from '@drover/protocol/summary'
import { usePage } from '../live/page-context.ts'
import { withQuery } from '../page-location.ts'
import { capitalize } from '../format.ts'
import { StatusIcon } from './status-icon.tsx'
import { QuorumBars } from './quorum.tsx'
import { Table } from './table.tsx'
import { FormattedText } from './text.tsx'

const CHANGE_VERBS = { made: 'creates', changed: 'changes', removed: 'removes' } as const

const Step = ({
  line,
  at,
  isOpen,
}: {
  readonly line: PlanStepGroup
  readonly at: string
  readonly isOpen: boolean
}) => {
  const { place, url, go } = usePage()
  const isNamed = place.query.get('step') === at
  return (
    <details open={isOpen || isNamed}>
      <summary
        onClick={
          isOpen
            ? undefined
            : (event) => (event.preventDefault(), go(withQuery(url, 'step', isNamed ? null : at), true))
        }
      >
        <FormattedText>{capitalize(formatMessage(line.does))}</FormattedText>
      </summary>
      <ul>
        {line.why.map((why) => (
          <li>
            <FormattedText>{formatMessageGroup(why)}</FormattedText>
          </li>
        ))}
        {line.touches.map(({ how, what, name }) => (
          <li>
            {CHANGE_VERBS[how]} {what !== 'file' && `${what} `}
            <code>{name}</code>
          </li>
        ))}
      </ul>
    </details>
  )
}

const stepIcon = ({ orders, done, steps }: PlanStepGroup): StatusIconKind => {
  if (orders.some(isStepUnsuccessful)) return 'lost'
  if (orders.some(({ endedAt }) => endedAt === null)) return 'work'
  return done >= steps ? 'done' : 'next'
}

const describeProgress = (line: PlanStepGroup, now: number): string => {
  const { orders, done, steps } = line
  const open = orders.filter(({ endedAt }) => endedAt === null)
  const timed = open.length > 0 ? open : orders
  const took = formatDuration(
    Math.max(0, ...timed.map(({ createdAt, endedAt }) => (endedAt ?? now) - createdAt)),
  )
  const detail = orders.find(({ state }) => state !== 'done')?.detail ?? ''
  const some = done > 0 ? `${String(done)} of ${String(steps)} done` : ''
  const words = {
    lost: ['failed', detail],
    work: [`${took} so far`, some, detail],
    done: [orders.length === 0 ? 'not needed' : took],
    next: [some || 'not started'],
  }
  return words[stepIcon(line) as keyof typeof words].filter((part) => part !== '').join('; ')
}

const renderQuorumAfter = ({ after }: PlanStepGroup) =>
  after !== null &&
  after.members > 0 && [
    <QuorumBars of={after.members} up={after.voters} />,
    formatServerCount(after.members, after.tolerates),
  ]

const STATUS_ORDER: readonly StatusIconKind[] = ['lost', 'work', 'next', 'done']

/** Lists the steps of a plan. For a run, running steps come first, then upcoming steps, then finished ones. */
export const StepTable = ({
  lines,
  isRun,
}: {
  readonly lines: readonly PlanStepGroup[]
  readonly isRun: boolean
}) => {
  const { now } = usePage()
  const all = lines.map((line, at) => ({ line, at: String(at + 1), mark: isRun ? stepIcon(line) : null }))
  const rows = all
    .toSorted((a, b) => STATUS_ORDER.indexOf(a.mark ?? 'next') - STATUS_ORDER.indexOf(b.mark ?? 'next'))
    .map(({ line, at, mark }) => ({
      key: at,
      isSoft: mark === 'done',
      cells: () => [
        [
          <StatusIcon is={mark} />,
          <Step
            line={line}
            at={at}
            isOpen={!isRun && (line.class === 'disrupt' || line.class === 'destroy')}
          />,
        ],
        <FormattedText>{formatNameList(line.hosts)}</FormattedText>,
        isRun ? describeProgress(line, now) : renderQuorumAfter(line),
      ],
    }))
  return (
    <Table
      kind="steps"
      columns={[['Step', 3], ['Hosts'], [isRun ? 'Duration' : 'After this step', 2]]}
      rows={rows}
    />
  )
}
