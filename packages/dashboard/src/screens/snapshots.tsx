import { useState } from 'preact/hooks'
import type { ClusterOverview, RestorePoint } from '@drover/protocol'
import type { BackupStatus } from '@drover/protocol/backups'
import {
  pluralize,
  isHostUnreachable,
  formatList,
  formatNameList,
  formatDuration,
} from '@drover/protocol/summary'
import { type PageContextValue, useQuery, usePage, usePollingRound } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { BackupSection, useBackupStatus } from '../parts/backup-status.tsx'
import { StatusHeadline } from '../parts/headline.tsx'
import { Select, Checkbox, useField } from '../parts/field.tsx'
import { StatusIcon } from '../parts/status-icon.tsx'
import { Section } from '../parts/section.tsx'
import { type TableRow, TableSection } from '../parts/table.tsx'
import { FormattedText, Time } from '../parts/text.tsx'
import { formatDay, formatDateTime, isAvailable } from '../format.ts'
import { VolumeSection } from '../parts/volumes.tsx'

type Props = { readonly cluster: ClusterOverview }
type RestoreOptions = { readonly without: string[]; readonly onto?: string; readonly withK3s: boolean }

const COLUMNS = [['Taken'], ['Trigger'], ['Stored on'], ['Contains'], ['Restore', 2]] as const

/** A restore point, with the hosts and targets that hold copies of its backup. */
type RestorePointWithCopies = RestorePoint & { readonly copies: readonly string[] }

const withCopies = (point: RestorePoint, status: BackupStatus | undefined): RestorePointWithCopies => ({
  ...point,
  copies: (status?.backups.find(({ name }) => name === point.name)?.locations ?? [])
    .filter(({ kind, name }) => kind !== 'coordinator' && !point.hosts.includes(name))
    .map(({ name }) => name),
})

const storageLocations = ({ hosts, copied, copies }: RestorePointWithCopies): readonly string[] => [
  ...(hosts.length === 0 ? [] : [formatNameList(hosts)]),
  ...(copied ? ['the coordinator'] : []),
  ...copies,
]

/** Derives what triggered a snapshot from its name. */
const triggerOf = (name: string): string =>
  name.startsWith('sched-') ? 'schedule' : name.replace(/^before-(v[\d.]+|[a-z]+)-.*/, 'before $1')

const rowOf = (cluster: string, point: RestorePointWithCopies, how: RestoreOptions): TableRow => {
  const { name, at, askedBy, objects, refused, degraded } = point
  const restore = [
    <ActionButton
      route="snapshot.restore"
      request={{ params: { name: cluster }, body: { snapshot: name, ...how } }}
    >
      Restore…
    </ActionButton>,
    point.hosts.length > 0 && (
      <ActionButton route="snapshot.delete" request={{ params: { name: cluster, snapshot: name } }}>
        Delete…
      </ActionButton>
    ),
  ]
  return {
    key: name,
    cells: () => [
      <Time at={at} />,
      askedBy ?? triggerOf(name),
      <FormattedText>{storageLocations(point).join(', ')}</FormattedText>,
      `${pluralize(objects, 'object')}${degraded ? '; may lag behind' : ''}`,
      refused === null ? (
        <span class="links">{restore}</span>
      ) : (
        [<StatusIcon is="lost" />, `no: it ${refused}`]
      ),
    ],
  }
}

const TakeSnapshotButton = ({ cluster: { name }, onTaken }: Props & { readonly onTaken: () => void }) => {
  const { now } = usePage()
  const [id, setId] = useState('')
  const [ended, setEnded] = useState('')
  const request = useQuery(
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
    useHasPermission('operate') && (
      <p class="does">
        <ActionButton
          first
          route="snapshot.take"
          request={{ params: { name } }}
          onDone={(asked) => setId(asked.id)}
        >
          Take a snapshot now
        </ActionButton>
        <span class="soft" role="status">
          {request === null ? "This doesn't affect anything that is running." : words[request.state]}
        </span>
      </p>
    )
  )
}

const snapshotsHeadline = (
  { now }: PageContextValue,
  { name, restorePoint, nextSnapshots }: ClusterOverview,
  points: readonly RestorePointWithCopies[],
) => {
  const newest = points.find(({ at }) => at === restorePoint)
  const next =
    nextSnapshots.length === 0
      ? 'None is scheduled.'
      : `The next one is due at ${formatDateTime(Math.min(...nextSnapshots.map(({ at }) => at)), now)}.`
  const skipped = points
    .filter(({ at, passedOver }) => passedOver !== undefined && at > (restorePoint ?? 0))
    .slice(0, 1)
    .map(
      ({ at, passedOver }) =>
        `The snapshot of ${formatDateTime(at, now)} doesn't count, because it ${String(passedOver)}.`,
    )
  if (restorePoint === null)
    return { mark: 'ask', sentence: `${name} has no restore point.`, lines: [...skipped, next] } as const
  const stored = newest ? `That snapshot is stored on ${formatList(storageLocations(newest))}. ` : ''
  return {
    mark: 'well',
    sentence: `${name} can be restored to ${formatDateTime(restorePoint, now)}, losing the last ${formatDuration(now - restorePoint)}.`,
    lines: [stored + next, ...skipped],
  } as const
}

/**
 * Form state for the restore options: whether to continue without lost servers, and whether to also restore
 * the snapshot's k3s version.
 */
const useRestoreOptions = ({ name }: ClusterOverview, points: readonly RestorePoint[]) => {
  const { live, now } = usePage()
  const [areGone, setGone] = useState(false)
  const [withK3s, setWithK3s] = useState(false)
  const onto = useField()
  const servers = live.hosts.filter(({ cluster, role }) => cluster === name && role === 'server')
  const gone = servers.filter((host) => isHostUnreachable(host, live, now)).map((host) => host.name)
  const free = live.hosts.filter(isAvailable).map((host) => [host.name, host.name])
  const isAll = areGone && gone.length === servers.length
  const fields = [
    gone.length > 0 && (
      <Checkbox
        is={areGone}
        set={setGone}
      >{`Continue without ${formatNameList(gone)}: permanently lost`}</Checkbox>
    ),
    isAll && (
      <Select
        label="Restore onto"
        field={onto}
        options={Object.fromEntries([['', 'choose a free host'], ...free]) as Record<string, string>}
      />
    ),
    points.some(({ version }) => version !== servers[0]?.version) && (
      <Checkbox is={withK3s} set={setWithK3s}>
        Also roll back to the snapshot's k3s version
      </Checkbox>
    ),
  ].filter(Boolean)
  const how: RestoreOptions =
    isAll && onto.value !== ''
      ? { without: [], onto: onto.value, withK3s }
      : { without: areGone ? gone : [], withK3s }
  return { how, fields: useHasPermission('admin') ? fields : [] }
}

/** The snapshots screen: a cluster's restore points, and how much data a restore would lose. */
export const SnapshotsScreen = ({ cluster }: Props) => {
  const page = usePage()
  const { value, again } = useQuery(
    'snapshot.points',
    { params: { name: cluster.name }, query: {} },
    `${String(cluster.restorePoint)} ${String(usePollingRound(10_000))}`,
  )
  const backups = useBackupStatus({ cluster: cluster.name }, cluster.backupAt)
  const points = (value ?? []).map((point) => withCopies(point, backups.value?.[0]))
  const { how, fields } = useRestoreOptions(cluster, points)
  const days = Map.groupBy(points, ({ at }) => formatDay(at, page.now, 'Earlier'))
  return (
    <>
      <StatusHeadline {...snapshotsHeadline(page, cluster, points)}>
        <TakeSnapshotButton cluster={cluster} onTaken={again} />
      </StatusHeadline>
      <BackupSection title="Backups" read={backups} />
      <VolumeSection cluster={cluster.name} />
      {fields.length > 0 && <Section title="Restore options">{fields}</Section>}
      {[...days].map(([day, all], at) => (
        <TableSection
          key={day}
          title={day}
          columns={COLUMNS}
          isHeadHidden={at > 0}
          rows={all.map((point) => rowOf(cluster.name, point, how))}
        />
      ))}
    </>
  )
}
