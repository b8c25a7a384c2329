import type { ClusterSpec } from '@drover/protocol'
import { evictionBytesOf } from '@drover/protocol/systems'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { evictionThresholdOf } from './disk-threshold.ts'

const MIB = 2 ** 20

/** On a disk of 100,000 MB. */
const thresholdMbOf = (spec: ClusterSpec, keptArgs?: readonly string[]): number =>
  evictionBytesOf(evictionThresholdOf(spec, { name: 'one', role: 'server', keptArgs }), 100_000 * MIB) / MIB

const args = (...all: string[]): Partial<ClusterSpec> => ({ options: { 'kubelet-arg': all } })
const dropIn = (text: string): Partial<ClusterSpec> => ({
  files: [{ path: '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-own.conf', content: text }],
})

it.each<[string, number, Partial<ClusterSpec>]>([
  ["k3s's default", 5_000, {}],
  ['a share', 12_500, args('eviction-hard=imagefs.available<12.5%,nodefs.available<10%')],
  ['a quantity', 2_048, args('eviction-hard=memory.available<9Gi,nodefs.available<2Gi')],
  ['an argument without disks', 0, args('eviction-hard=memory.available<1Gi')],
  ['a threshold that is turned off', 0, args('eviction-hard=nodefs.available<100%')],
  ['a soft threshold', 15_000, args('eviction-soft=nodefs.available<15%')],
  ['a drop-in', 20_000, dropIn('evictionHard:\n  nodefs.available: "20%"\n')],
  ['a drop-in without disks', 5_000, dropIn('evictionHard: { memory.available: 1Gi }')],
])('with %s, pods are evicted below %d MB', (_title, mb, spec) => {
  expect(thresholdMbOf(buildSpec(spec))).toBe(mb)
})

it("an argument that an adoption has kept overrides the spec's", () => {
  const spec = buildSpec(args('eviction-hard=nodefs.available<1%'))
  expect(thresholdMbOf(spec, ['eviction-hard=nodefs.available<8%'])).toBe(8_000)
})
