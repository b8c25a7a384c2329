import { type Finding, type HostTraits, type Message, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { memberHostsOf, type FleetState } from '../../fleet/state/fleet-state.ts'

type RunFolder = NonNullable<HostTraits['run']>

/** The free fractions of `/run` below which an informational finding and a warning are reported. */
const [NOTICE_SHARE, URGENT_SHARE] = [0.2, 0.1]

/** Returns the free share of space or inodes, whichever is lower. A file system may have no inode limit. */
const freeShareOf = ({ mb, freeMb, files, freeFiles }: RunFolder): number =>
  Math.min(freeMb / Math.max(1, mb), files === 0 ? 1 : freeFiles / files)

const messageOf = (host: string, { mb, freeMb, freeFiles, log }: RunFolder): Message => {
  const args = { host, free: freeMb, files: freeFiles }
  if (log === undefined || log.mb < mb * NOTICE_SHARE) return createMessage('finding.run-fills', args)
  const [namespace = '', pod = ''] = log.pod.split('/')
  return createMessage('finding.run-log', { host, free: freeMb, size: log.mb, namespace, pod })
}

/** Reports each host of a cluster whose `/run` is nearly full, because no container can start once it is. */
export const findLowRunTmpfsSpace = (
  state: FleetState,
  { resolved: { roles } }: ClusterRow,
): readonly Finding[] =>
  memberHostsOf(state, roles).flatMap(({ id, name, inventory }) => {
    const run = inventory.sections.state?.traits?.run
    const left = run === undefined ? 1 : freeShareOf(run)
    return run === undefined || left >= NOTICE_SHARE
      ? []
      : [{ level: left < URGENT_SHARE ? 'asks' : 'note', said: messageOf(name, run), on: [id] }]
  })
