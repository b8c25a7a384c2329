import type { RetentionPolicy, TargetResponse } from '@drover/protocol/backups'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge, formatSize } from '../text/units.ts'

export const formatRetention = (retention: RetentionPolicy): string =>
  (['last', 'hourly', 'daily', 'weekly', 'monthly'] as const)
    .flatMap((rule) => ((retention[rule] ?? 0) > 0 ? [`${rule} ${String(retention[rule])}`] : []))
    .join(', ')

const statusOf = ({ error, checkedAt, pending }: TargetResponse): string => {
  if (error !== null) return 'failing'
  if (checkedAt === null) return 'checking'
  return pending === 0 ? 'up to date' : `${String(pending)} to upload`
}

/** Columns of `backup target list`. Ages are measured from `now` (ms). */
export const targetListing = (now: number): ResourceListing<TargetResponse> => ({
  name: ({ name }) => name,
  none: 'No backup targets. Add one with: drover backup target add NAME s3://BUCKET/PREFIX',
  columns: [
    ['NAME', ({ name }) => name],
    ['URL', ({ url }) => url],
    ['CLUSTERS', ({ clusters }) => clusters?.join(',') ?? 'all'],
    ['BACKUPS', ({ backups }) => String(backups)],
    ['SIZE', ({ bytes }) => formatSize(bytes)],
    ['NEWEST', ({ newestAt }) => formatAge(now, newestAt)],
    ['KEEPS', ({ retention }) => formatRetention(retention)],
    ['STATUS', statusOf],
  ],
  wide: [],
})
