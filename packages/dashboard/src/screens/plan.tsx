import { useMemo } from 'preact/hooks'
import type { ClusterShape, Outline } from '@drover/protocol'
import { count, shortNames, stepLines } from '@drover/protocol/say'
import { useAnswer, usePage } from '../live/page.ts'
import { Missing } from '../parts/answer.tsx'
import { Findings } from '../parts/findings.tsx'
import { Lanes } from '../parts/lanes.tsx'
import { Part } from '../parts/part.tsx'
import { Steps } from '../parts/steps.tsx'
import { Table } from '../parts/table.tsx'
import { Text } from '../parts/text.tsx'
import { Approval, type Planned } from './approval.tsx'
import { Progress } from './progress.tsx'

const namesOf = (names: readonly string[]): string =>
  names.length > 4 ? `${String(names.length)}: ${shortNames(names)}` : shortNames(names)

const SHAPE: readonly (readonly [string, (shape: ClusterShape) => string])[] = [
  ['Servers', ({ servers }) => namesOf(servers)],
  ['Agents', ({ agents }) => namesOf(agents)],
  ['Can lose', ({ tolerates }) => (tolerates === 0 ? '' : count(tolerates, 'server'))],
  ['Data', ({ datastore }) => (datastore === 'etcd' ? 'etcd' : 'SQLite')],
  ['k3s', ({ version }) => version],
]

const Shapes = ({ outline: { before, after } }: { readonly outline: Outline }) => {
  const rows = SHAPE.flatMap(([key, of]) => {
    const [now = '', then = ''] = [before, after].map((shape) => (shape && of(shape)) || 'none')
    return now === then
      ? []
      : [
          {
            key,
            cells: () => [
              key,
              <Text>{now}</Text>,
              [
                <span class="narrow">after: </span>,
                <b>
                  <Text>{then}</Text>
                </b>,
              ],
            ],
          },
        ]
  })
  return (
    rows.length > 0 && (
      <Part title="Changes">
        <Table kind="steps" columns={[['What'], ['Now', 2], ['After', 3]]} rows={rows} />
      </Part>
    )
  )
}

const Unapproved = (given: Omit<Planned, 'lines'>) => {
  const { plan, outline } = given
  const lines = useMemo(() => stepLines(plan, null), [plan])
  const notes = plan.findings.filter(({ level, said }) => level === 'note' && said.code !== 'finding.to-etcd')
  return (
    <>
      <Approval {...given} lines={lines} />
      <Shapes outline={outline} />
      {lines.length > 0 && (
        <Part title="Steps">
          <Steps lines={lines} isRun={false} />
          <p class="soft">
            A failed step is undone and retried up to {plan.retries} times; then the run asks you what to do.
            {plan.removesLearner &&
              " A server lost before it's a voter is removed from etcd, so the next can join."}
          </p>
        </Part>
      )}
      {notes.length > 0 && (
        <Part title="Good to know">
          <Findings findings={notes} />
        </Part>
      )}
    </>
  )
}

/** Step progress is not part of the overview stream, so an active run is also polled at this interval. */
const AT_LEAST = 3_000

const Running = ({ plan, outline, id }: Pick<Planned, 'plan' | 'outline'> & { readonly id: string }) => {
  const { live, now } = usePage()
  const isOpen = live.clusters.some(({ run }) => run?.id === id)
  const {
    value: run,
    refusal,
    again,
  } = useAnswer('run.read', { params: { id } }, isOpen && live.seq + Math.floor(now / AT_LEAST))
  const lines = useMemo(() => stepLines(plan, run), [plan, run])
  if (run === null) return <Missing refusal={refusal} />
  return (
    <>
      <Progress run={run} outline={outline} again={again} />
      <Lanes run={run} lines={lines} />
      {lines.length > 0 && (
        <Part title="Steps">
          <Steps lines={lines} isRun />
        </Part>
      )}
    </>
  )
}

/** The plan screen: a preview before approval, and the run's progress afterwards. */
export const Plan = () => {
  const { place, live } = usePage()
  const [params, { pending, run } = {}] = [
    { id: place.name },
    live.clusters.find(({ name }) => name === place.cluster),
  ]
  const { value: plan, refusal } = useAnswer('forecast.read', { params })
  const { value: outline, ...told } = useAnswer(
    'forecast.outline',
    { params },
    JSON.stringify([pending, run?.id]),
  )
  if (plan === null || outline === null) return <Missing refusal={refusal ?? told.refusal} />
  return outline.run === null ? (
    <Unapproved plan={plan} outline={outline} again={told.again} />
  ) : (
    <Running plan={plan} outline={outline} id={outline.run.id} />
  )
}
