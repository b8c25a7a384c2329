import {
  isUnsuccessful,
  canLose,
  count,
  type Mark as Shape,
  render,
  renderAlike,
  shortNames,
  span,
  type StepLine,
} from '@drover/protocol/say'
import { usePage } from '../live/page.ts'
import { withQuery } from '../route-of.ts'
import { capital } from '../words.ts'
import { Mark } from './mark.tsx'
import { Votes } from './quorum.tsx'
import { Table } from './table.tsx'
import { Text } from './text.tsx'

const HOW = { made: 'creates', changed: 'changes', removed: 'removes' } as const

const Step = ({
  line,
  at,
  isOpen,
}: {
  readonly line: StepLine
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
        <Text>{capital(render(line.does))}</Text>
      </summary>
      <ul>
        {line.why.map((why) => (
          <li>
            <Text>{renderAlike(why)}</Text>
          </li>
        ))}
        {line.touches.map(({ how, what, name }) => (
          <li>
            {HOW[how]} {what !== 'file' && `${what} `}
            <code>{name}</code>
          </li>
        ))}
      </ul>
    </details>
  )
}

const markOf = ({ orders, done, steps }: StepLine): Shape => {
  if (orders.some(isUnsuccessful)) return 'lost'
  if (orders.some(({ endedAt }) => endedAt === null)) return 'work'
  return done >= steps ? 'done' : 'next'
}

const howFar = (line: StepLine, now: number): string => {
  const { orders, done, steps } = line
  const open = orders.filter(({ endedAt }) => endedAt === null)
  const timed = open.length > 0 ? open : orders
  const took = span(Math.max(0, ...timed.map(({ createdAt, endedAt }) => (endedAt ?? now) - createdAt)))
  const detail = orders.find(({ state }) => state !== 'done')?.detail ?? ''
  const some = done > 0 ? `${String(done)} of ${String(steps)} done` : ''
  const words = {
    lost: ['failed', detail],
    work: [`${took} so far`, some, detail],
    done: [orders.length === 0 ? 'not needed' : took],
    next: [some || 'not started'],
  }
  return words[markOf(line) as keyof typeof words].filter((part) => part !== '').join('; ')
}

const afterOf = ({ after }: StepLine) =>
  after !== null &&
  after.members > 0 && [
    <Votes of={after.members} up={after.voters} />,
    `${count(after.members, 'server')}, ${canLose(after.tolerates)}`,
  ]

const ORDER: readonly Shape[] = ['lost', 'work', 'next', 'done']

/**
 * Lists the steps of a plan. For a run, running steps come first, then upcoming steps, then finished ones.
 */
export const Steps = ({ lines, isRun }: { readonly lines: readonly StepLine[]; readonly isRun: boolean }) => {
  const { now } = usePage()
  const all = lines.map((line, at) => ({ line, at: String(at + 1), mark: isRun ? markOf(line) : null }))
  const rows = all
    .toSorted((a, b) => ORDER.indexOf(a.mark ?? 'next') - ORDER.indexOf(b.mark ?? 'next'))
    .map(({ line, at, mark }) => ({
      key: at,
      isSoft: mark === 'done',
      cells: () => [
        [
          <Mark is={mark} />,
          <Step
            line={line}
            at={at}
            isOpen={!isRun && (line.class === 'disrupt' || line.class === 'destroy')}
          />,
        ],
        <Text>{shortNames(line.hosts)}</Text>,
        isRun ? howFar(line, now) : afterOf(line),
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
