import { compareK3sVersions, formatNameList, type VersionResponse } from '@drover/protocol'
import type { ResourceListing } from '../text/list-output.ts'

const PROGRAMS: Readonly<Record<VersionResponse['program'], string>> = {
  k3s: 'k3s',
  'drover-agent': 'Drover agent',
  coordinator: 'coordinator',
}

const hostsOf = ({ hosts }: VersionResponse): string =>
  hosts.length === 0 ? '-' : `${String(hosts.length)}: ${formatNameList(hosts)}`

/**
 * Returns the note for a version's row: whether a different version is expected, or a newer k3s release
 * exists.
 */
const noteOf = ({ program, version, wanted, newest, later = [] }: VersionResponse): string => {
  if (version === null) return '-'
  if (wanted !== null && wanted !== version)
    return program === 'k3s'
      ? `the spec has ${wanted}${later.length === 0 ? '' : ` (upgraded when they reconnect: ${formatNameList(later)})`}`
      : `the coordinator has ${wanted} (to upgrade: drover upgrade agents)`
  if (program !== 'k3s') return '-'
  if (newest === null) return 'newer release: not known'
  return compareK3sVersions(newest, version) > 0
    ? `newer release: ${newest} (set k3s.version in the spec and apply it)`
    : 'newest of its minor version'
}

/** Columns of `get versions`. */
export const versionListing: ResourceListing<VersionResponse> = {
  name: ({ cluster, program, version }) =>
    [cluster, program, version].filter((part) => part !== null).join('/'),
  none: 'No versions.',
  columns: [
    ['CLUSTER', ({ cluster }) => cluster ?? '-'],
    ['PROGRAM', ({ program }) => PROGRAMS[program]],
    ['VERSION', ({ version }) => version ?? 'not reported'],
    ['HOSTS', hostsOf],
    ['NOTE', noteOf],
  ],
}
