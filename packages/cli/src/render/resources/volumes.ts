import { formatList, formatSize, formatUtcMinute } from '@drover/protocol/summary'
import type { ClusterVolumesResponse, Volume } from '@drover/protocol/volumes'
import { sanitizeLines } from '../../sanitize-text.ts'
import { type OutputFormat, renderList, type ResourceListing } from '../text/list-output.ts'
import { formatAge } from '../text/units.ts'

const volumeListing = (now: number): ResourceListing<Volume> => ({
  name: ({ name }) => name,
  none: 'No PersistentVolumeClaims.',
  columns: [
    ['CLAIM', ({ name }) => name],
    ['STATE', ({ state }) => state],
    ['HOST', ({ host }) => host ?? '-'],
    ['MODE', ({ mode }) => mode ?? '-'],
    ['LAST BACKUP', ({ backups: [newest] }) => formatAge(now, newest?.at ?? null)],
    ['SIZE', ({ backups: [newest] }) => (newest === undefined ? '-' : formatSize(newest.bytes))],
    ['MESSAGE', ({ progress, reason }) => (progress === null ? (reason ?? '-') : `backing up: ${progress}`)],
  ],
})

type Backup = Volume['backups'][number] & { readonly claim: string }

const describeMode = ({ mode, liveDatabase, consistent }: Backup): string => {
  const remark = consistent === false ? 'inconsistent' : liveDatabase
  return remark ? `${mode} (${remark})` : mode
}

const BACKUP_LISTING: ResourceListing<Backup> = {
  name: ({ id }) => id,
  none: 'No backups yet.',
  columns: [
    ['CLAIM', ({ claim }) => claim],
    ['BACKUP', ({ id }) => id],
    ['TAKEN (UTC)', ({ at }) => formatUtcMinute(at)],
    ['MODE', describeMode],
    ['TRIGGER', ({ requested }) => (requested === true ? 'request' : 'schedule')],
    ['SIZE', ({ bytes }) => formatSize(bytes)],
    ['ADDED', ({ addedBytes }) => formatSize(addedBytes)],
    ['FROM', ({ host, earlierClaim }) => `${host}${earlierClaim ? ' (an earlier claim)' : ''}`],
  ],
}

const describeCopy = ({ name, current, failing }: ClusterVolumesResponse['copies'][number]): string =>
  current ? name : `${name} (${failing ? 'failing' : 'catching up'})`

const footerOf = ({ volumes, copies, recovering, error }: ClusterVolumesResponse): readonly string[] => [
  ...(volumes.some(({ backups }) => backups.length > 0)
    ? [`The backups are on ${formatList(['the coordinator', ...copies.map(describeCopy)])}.`]
    : []),
  ...(recovering ? ['The coordinator is fetching the backups from their copies.'] : []),
  ...(error === null ? [] : [`This may be outdated, because the claims can't be read: ${error}`]),
]

/** Renders `get volumes`. `-o wide` adds a table of all backups. */
export const renderVolumes = (
  response: ClusterVolumesResponse,
  output: OutputFormat,
  now: number,
): string => {
  const list = renderList(response.volumes, volumeListing(now), output)
  if (output !== 'table' && output !== 'wide') return list
  const backups = response.volumes.flatMap(({ name, backups: all }) =>
    all.map((one) => ({ ...one, claim: name })),
  )
  const footer = footerOf(response)
  return [
    list,
    ...(output === 'wide' ? [renderList(backups, BACKUP_LISTING, output)] : []),
    ...(footer.length === 0 ? [] : [sanitizeLines(footer)]),
  ].join('\n')
}
