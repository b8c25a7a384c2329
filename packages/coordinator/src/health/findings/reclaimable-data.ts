import { type HostTraits, K3S_LAYOUT, formatMessage, createMessage } from '@drover/protocol'

/** Obsolete data on a disk: its description, its size in MB, and the command that deletes it. */
type ReclaimableData = { readonly what: string; readonly size: number; readonly command: string }

/** Only root can list k3s's folders, so the globs must be expanded by a root shell. */
const removalCommand = (names: readonly string[]): string =>
  `sudo sh -c 'rm -rf ${names.map((name) => `${K3S_LAYOUT.data}/${name}`).join(' ')}'`

const listReclaimable = ({
  releases,
  etcdMb,
  certificatesMb,
}: NonNullable<HostTraits['oldData']>): readonly ReclaimableData[] => [
  {
    what: formatMessage(createMessage('old.releases')),
    size: releases.mb,
    command: removalCommand(releases.folders.map((name) => `data/${name.slice(0, 12)}*`)),
  },
  {
    what: formatMessage(createMessage('old.etcd')),
    size: etcdMb,
    command: removalCommand(['server/db/etcd-old-*']),
  },
  {
    what: formatMessage(createMessage('old.certificates')),
    size: certificatesMb,
    command: removalCommand(['server/tls-*', 'agent/tls-*']),
  },
]

/**
 * Returns the largest kind of obsolete k3s data on a disk, to suggest deleting it. Returns null if the host
 * hasn't reported. Also returns null if container images take more space; they aren't suggested, because only
 * some of them can be removed.
 */
export const largestReclaimableData = (old: HostTraits['oldData']): ReclaimableData | null => {
  if (old === undefined) return null
  const [largest] = listReclaimable(old).toSorted((a, b) => b.size - a.size)
  return largest === undefined || largest.size <= old.imagesMb ? null : largest
}
