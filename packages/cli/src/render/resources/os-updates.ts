import type { HostResponse } from '@drover/protocol'
import { formatPackageList, pluralize } from '@drover/protocol/summary'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge } from '../text/units.ts'

/** A host's entry in `get os-updates`. */
export type OsUpdateRow = Pick<HostResponse, 'name' | 'cluster' | 'labels' | 'rebootPending' | 'osUpdates'>

export const toOsUpdateRow = ({
  name,
  cluster,
  labels,
  rebootPending,
  osUpdates,
}: HostResponse): OsUpdateRow => ({
  name,
  cluster,
  labels,
  rebootPending,
  osUpdates,
})

/**
 * The text of a host's REBOOT column. A Drover agent before 0.36.0 doesn't report it, and without apt or dnf
 * the lack of a marker proves nothing.
 */
export const rebootLabel = ({ rebootPending, osUpdates }: OsUpdateRow): string => {
  if (rebootPending !== undefined) return 'pending'
  return osUpdates === undefined || osUpdates.isUnsupported === true ? 'unknown' : '-'
}

const lastUpdateLabel = ({ osUpdates }: OsUpdateRow, now: number): string => {
  if (osUpdates === undefined) return 'unknown'
  if (osUpdates.isUnsupported === true) return 'unsupported'
  return osUpdates.last === undefined ? 'never' : formatAge(now, osUpdates.last.at)
}

const packagesLabel = ({ osUpdates }: OsUpdateRow, max?: number): string =>
  osUpdates?.last === undefined || osUpdates.last.count === 0 ? '-' : formatPackageList(osUpdates.last, max)

/** Columns of `get os-updates`. */
export const osUpdateListing = (now: number): ResourceListing<OsUpdateRow> => ({
  name: (host) => host.name,
  none: 'No hosts yet. Create a join command and run it on each machine: drover join-command --count 3',
  columns: [
    ['HOST', (host) => host.name],
    ['CLUSTER', (host) => host.cluster ?? '-'],
    ['LAST UPDATE', (host) => lastUpdateLabel(host, now)],
    ['INSTALL', ({ osUpdates }) => osUpdates?.last?.install ?? '-'],
    ['UPDATED', ({ osUpdates }) => String(osUpdates?.last?.count ?? '-')],
    ['REBOOT', rebootLabel],
    ['PACKAGES', (host) => packagesLabel(host, 3)],
  ],
  wide: [['REBOOT REASONS', ({ rebootPending }) => rebootPending?.reasons.join('; ') ?? '-']],
})

const describeLastUpdate = (host: OsUpdateRow, now: number): string => {
  const { last, isUnsupported } = host.osUpdates ?? {}
  if (isUnsupported === true)
    return 'Drover installs no updates here: it needs apt or dnf, and no image-based system'
  if (last === undefined) return 'Drover has installed no updates yet'
  const what =
    last.count === 0 ? 'nothing to install' : `${pluralize(last.count, 'package')}: ${packagesLabel(host)}`
  return `last update ${lastUpdateLabel(host, now)} (${last.install}), ${what}`
}

/** Renders the section of `describe host` about OS updates and a pending reboot. */
export const describeOsUpdates = (host: OsUpdateRow, now: number): string => {
  if (host.osUpdates === undefined) return '  not reported; that needs Drover agent 0.36.0\n'
  const command = host.cluster === null ? '' : `  to reboot it: drover reboot ${host.name}\n`
  const reboot =
    host.rebootPending === undefined
      ? '  no reboot is pending\n'
      : `  reboot pending: ${host.rebootPending.reasons.join('; ')}\n${command}`
  return `  ${describeLastUpdate(host, now)}\n${reboot}`
}
