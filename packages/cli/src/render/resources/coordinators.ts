import { formatDuration, pluralize } from '@drover/protocol/summary'
import type { RouteResponse } from '@drover/protocol/routes'
import { sanitizeLine } from '../../sanitize-text.ts'
import type { ResourceListing } from '../text/list-output.ts'

type Coordinator = RouteResponse<'coordinator.list'>[number]

const filesOf = ({ state, pendingFiles, problem }: Coordinator): string => {
  if (state === 'offline') return '-'
  return problem ?? (pendingFiles === 0 ? 'up to date' : `copying ${pluralize(pendingFiles, 'file')}`)
}

export const coordinatorListing = (now: number): ResourceListing<Coordinator> => ({
  name: ({ id }) => id,
  none: 'This coordinator uses SQLite. Standbys need PostgreSQL: see drover-coordinator --help',
  columns: [
    ['ID', ({ id }) => id],
    ['NAME', ({ name }) => name],
    ['STATE', ({ state }) => state],
    ['ADDRESS', ({ urls }) => urls.join(',')],
    ['VERSION', ({ version }) => version],
    ['LAST SEEN', ({ lastSeenAt }) => `${formatDuration(Math.max(0, now - lastSeenAt))} ago`],
    ['FILES', filesOf],
  ],
})

/** The line of `drover status`. It is empty on SQLite. */
export const renderCoordinatorsLine = (all: readonly Coordinator[]): string => {
  if (all.length === 0) return ''
  const parts = all.map((one) => {
    const copying = one.state === 'standby' && one.pendingFiles > 0 ? `, ${filesOf(one)}` : ''
    return `${one.name} (${one.urls[0] ?? ''}) ${one.state}${copying}`
  })
  return `\n${sanitizeLine(`Coordinators: ${[...parts, ...(all.length === 1 ? ['no standby'] : [])].join('; ')}`)}\n`
}
