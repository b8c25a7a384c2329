import { type HostTraits, K3S, render, say } from '@drover/protocol'

/** Obsolete data on a disk: its description, its size in MB, and the command that deletes it. */
type Old = { readonly what: string; readonly size: number; readonly command: string }

/** Only root can list k3s's folders, so the globs must be expanded by a root shell. */
const asRoot = (names: readonly string[]): string =>
  `sudo sh -c 'rm -rf ${names.map((name) => `${K3S.data}/${name}`).join(' ')}'`

const listOld = ({
  releases,
  etcdMb,
  certificatesMb,
}: NonNullable<HostTraits['oldData']>): readonly Old[] => [
  {
    what: render(say('old.releases')),
    size: releases.mb,
    command: asRoot(releases.folders.map((name) => `data/${name.slice(0, 12)}*`)),
  },
  {
    what: render(say('old.etcd')),
    size: etcdMb,
    command: asRoot(['server/db/etcd-old-*']),
  },
  {
    what: render(say('old.certificates')),
    size: certificatesMb,
    command: asRoot(['server/tls-*', 'agent/tls-*']),
  },
]

/**
 * Returns the largest obsolete k3s data on a disk. Returns null if the host hasn't reported, or if images
 * take more space, since only some of those can be removed.
 */
export const largestOld = (old: HostTraits['oldData']): Old | null => {
  if (old === undefined) return null
  const [largest] = listOld(old).toSorted((a, b) => b.size - a.size)
  return largest === undefined || largest.size <= old.imagesMb ? null : largest
}
