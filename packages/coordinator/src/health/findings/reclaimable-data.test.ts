import { expect, it } from 'vitest'
import { largestReclaimableData } from './disk-space.ts'

const OLD = { releases: { mb: 0, folders: [] }, etcdMb: 0, certificatesMb: 0, imagesMb: 0 }
const release = 'a'.repeat(64)

it.each([
  ['nothing is known', undefined, undefined],
  ['nothing is old', OLD, undefined],
  ['images take more', { ...OLD, etcdMb: 800, imagesMb: 900 }, undefined],
  [
    'etcd was reset',
    { ...OLD, etcdMb: 800, imagesMb: 700 },
    "sudo sh -c 'rm -rf /var/lib/rancher/k3s/server/db/etcd-old-*'",
  ],
  [
    'k3s was upgraded often',
    { ...OLD, etcdMb: 8, releases: { mb: 600, folders: [release] } },
    "sudo sh -c 'rm -rf /var/lib/rancher/k3s/data/aaaaaaaaaaaa*'",
  ],
  [
    'certificates were replaced often',
    { ...OLD, certificatesMb: 1 },
    "sudo sh -c 'rm -rf /var/lib/rancher/k3s/server/tls-* /var/lib/rancher/k3s/agent/tls-*'",
  ],
])(
  'largestReclaimableData picks the cleanup command that frees the most space, if any, when %s',
  (_what, old, command) => expect(largestReclaimableData(old)?.command).toBe(command),
)
