import { useState } from 'preact/hooks'
import type { LiveCluster, RestorePoint } from '@drover/protocol'
import { count, isSilent, listed, shortNames, span } from '@drover/protocol/say'
import { type Page, useAnswer, usePage } from '../live/page.ts'
import { Act, useRight } from '../parts/act.tsx'
import { Answer } from '../parts/answer.tsx'
import { Choice, Tick, useField } from '../parts/field.tsx'
import { Mark } from '../parts/mark.tsx'
import { Part } from '../parts/part.tsx'
import { type Row, Table } from '../parts/table.tsx'
import { Text, Time } from '../parts/text.tsx'
import { dayOf, moment } from '../words.ts'

type Props = { readonly cluster: LiveCluster }
type How = { readonly without: string[]; readonly onto?: string; readonly withK3s: boolean }

const COLUMNS = [['Taken'], ['Trigger'], ['Stored on'], ['Contains'], ['Restore', 2]] as const

const placesOf = ({ hosts, copied }: RestorePoint): readonly string[] => [
  ...(hosts.length === 0 ? [] : [shortNames(hosts)]),
  ...(copied ? ['the coordinator'] : []),
]

/** Derives what triggered a snapshot from its name. */
const triggerOf = (name: string): string =>
  name.startsWith('sched-') ? 'schedule' : name.replace(/^before-(v[\d.]+|[a-z]+)-.*/, 'before $1')

const rowOf = (cluster: string, point: RestorePoint, how: How): Row => {
  const { name, at, askedBy, objects, refused, degraded } = point
  const restore = [
    <Act route="snapshot.restore" ask={{ params: { name: cluster }, body: { snapshot: name, ...how } }}>
      Plan a restore
    </Act>,
    point.hosts.length > 0 && (
      <Act route="snapshot.delete" ask={{ params: { name: cluster, snapshot: name } }}>
        Plan to delete
      </Act>
    ),
  ]
  return {
    key: name,
    cells: () => [
      <Time at={at} />,
      askedBy ?? triggerOf(name),
      <Text>{placesOf(point).join(', ')}</Text>,
      `${count(objects, 'object')}${degraded ? '; may lag behind' : ''}`,
      refused === null ? <span class="links">{restore}</span> : [<Mark is="lost" />, `no: it ${refused}`],
    ],
  }
}

const TakeNow = ({ cluster: { name }, onTaken }: Props & { readonly onTaken: () => void }) => {
  const [{ now }, [id, setId], [ended, setEnded]] = [usePage(), useState(''), useState('')]
  const request = useAnswer(
    'request.read',
    id === '' ? null : { params: { id } },
    ended === id || Math.floor(now / 1000),
  ).value
  if (request !== null && request.state !== 'open' && ended !== id) {
    setEnded(id)
    onTaken()
  }
  const words = {
    open: 'Taking it…',
    done: 'Taken.',
    refused: `Not taken: ${String(request?.message)}`,
    withdrawn: 'No server has answered.',
  }
  return (
    useRight('operate') && (
      <p class="does">
        <Act first route="snapshot.take" ask={{ params: { name } }} onDone={(asked) => setId(asked.id)}>
          Take a snapshot now
        </Act>
        <span class="soft" role="status">
          {request === null ? "This doesn't affect anything that is running." : words[request.state]}
        </span>
      </p>
    )
  )
}

const sentenceOf = (
  { now }: Page,
  { name, restorePoint, nextSnapshots }: LiveCluster,
  points: readonly RestorePoint[],
) => {
  const newest = points.find(({ at }) => at === restorePoint)
  const next =
    nextSnapshots.length === 0
      ? 'None is scheduled.'
      : `The next one is due at ${moment(Math.min(...nextSnapshots.map(({ at }) => at)), now)}.`
  if (restorePoint === null)
    return { mark: 'ask', sentence: `${name} has no restore point.`, lines: [next] } as const
  const stored = newest ? `That snapshot is stored on ${listed(placesOf(newest))}. ` : ''
  return {
    mark: 'well',
    sentence: `${name} can be restored to ${moment(restorePoint, now)}, losing the last ${span(now - restorePoint)}.`,
    lines: [stored + next],
  } as const
}

/**
 * Form state for the restore options: continuing without lost servers, and rolling back the k3s version too.
 */
const useHow = ({ name }: LiveCluster, points: readonly RestorePoint[]) => {
  const [{ live, now }, [areGone, setGone], [withK3s, setWithK3s], onto] = [
    usePage(),
    useState(false),
    useState(false),
    useField(),
  ]
  const servers = live.hosts.filter(({ cluster, role }) => cluster === name && role === 'server')
  const gone = servers.filter((host) => isSilent(host, live, now)).map((host) => host.name)
  const free = live.hosts
    .filter(({ cluster, silentSince }) => cluster === null && silentSince === null)
    .map((host) => [host.name, host.name])
  const isAll = areGone && gone.length === servers.length
  const fields = [
    gone.length > 0 && (
      <Tick is={areGone} set={setGone}>{`Go on without ${shortNames(gone)}: gone for good`}</Tick>
    ),
    isAll && (
      <Choice
        label="Restore onto"
        field={onto}
        among={Object.fromEntries([['', 'choose a free host'], ...free]) as Record<string, string>}
      />
    ),
    points.some(({ version }) => version !== servers[0]?.version) && (
      <Tick is={withK3s} set={setWithK3s}>
        Also go back to the k3s that took the snapshot
      </Tick>
    ),
  ].filter(Boolean)
  const how: How =
    isAll && onto.value !== ''
      ? { without: [], onto: onto.value, withK3s }
      : { without: areGone ? gone : [], withK3s }
  return { how, fields: useRight('admin') ? fields : [] }
}

/** The snapshots screen: a cluster's restore points, and how much data a restore would lose. */
export const Snapshots = ({ cluster }: Props) => {
  const page = usePage()
  const { value, again } = useAnswer(
    'snapshot.points',
    { params: { name: cluster.name }, query: {} },
    `${String(cluster.restorePoint)} ${String(Math.floor(page.now / 10_000))}`,
  )
  const points = value ?? []
  const { how, fields } = useHow(cluster, points)
  const days = Map.groupBy(points, ({ at }) => dayOf(at, page.now).replace(/^\d.*/, 'Earlier'))
  return (
    <>
      <Answer {...sentenceOf(page, cluster, points)}>
        <TakeNow cluster={cluster} onTaken={again} />
      </Answer>
      {fields.length > 0 && <Part title="For a restore">{fields}</Part>}
      {[...days].map(([day, all], at) => (
        <Part key={day} title={day}>
          <Table
            columns={COLUMNS}
            isHeadHidden={at > 0}
            rows={all.map((point) => rowOf(cluster.name, point, how))}
          />
        </Part>
      ))}
    </>
  )
}
