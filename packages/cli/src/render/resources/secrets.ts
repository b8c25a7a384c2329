import type { SecretResponse } from '@drover/protocol/secrets'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge } from '../text/units.ts'

const statusOf = ({ cluster, revision, approvedRevision, clusterExists }: SecretResponse): string => {
  if (!clusterExists) return 'no such cluster yet'
  if (approvedRevision === null) return 'unused'
  return approvedRevision === revision ? 'in use' : `changed; run: drover apply ${cluster}`
}

/** Columns of `get secrets`. Ages are measured from `now` (ms). */
export const secretListing = (now: number): ResourceListing<SecretResponse> => ({
  name: ({ name }) => name,
  none: 'No secrets. Store one with: drover secret set NAME',
  columns: [
    ['NAME', ({ name }) => name],
    ['CLUSTER', ({ cluster }) => cluster],
    ['REVISION', ({ revision }) => String(revision)],
    ['SET', ({ setAt }) => formatAge(now, setAt)],
    ['USED BY', ({ usedBy }) => usedBy.join(', ') || '-'],
    ['STATUS', statusOf],
  ],
})
