import type { EtcdFact, HostId } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { findLowEtcdSpace } from './etcd-space.ts'

const NOW = 1_000_000
type Space = EtcdFact['space']

/** Returns the findings for a cluster whose servers reported this etcd space usage `ago` ms earlier. */
const findingsFor = (
  spaces: readonly Space[],
  { ago = 0, quotaGb }: { ago?: number; quotaGb?: number } = {},
) => {
  const state = emptyFleetState()
  const roles = Object.fromEntries(
    spaces.map((space, at) => {
      const id = `h-${String(at).repeat(16)}` as HostId
      const etcd = {
        id: String(at),
        member: 'voter',
        healthy: true,
        leader: '0',
        raftIndex: 1,
        members: null,
      }
      const facts = { seenAt: NOW - ago, value: { facts: { etcd: { ...etcd, space }, etcdFull: null } } }
      state.hosts.set(id, { id, name: id, facts } as unknown as HostRow)
      state.live.set(id, { online: true } as never)
      return [id, 'server']
    }),
  )
  const spec = quotaGb === undefined ? {} : { etcd: { quotaGb } }
  const cluster = { name: 'home', resolved: { roles }, spec } as unknown as ClusterRow
  return findLowEtcdSpace(state, cluster, NOW).map(({ level, said: message }) => [
    `${level} ${message.code}`,
    message.args,
  ])
}

const space = (usedMb: number, more: Partial<NonNullable<Space>> = {}): Space => ({
  usedMb,
  diskMb: 2000,
  full: false,
  ...more,
})

it('etcd usage on the fullest server gives an info at 60 % of the quota and a warning at 80 %', () => {
  expect(findingsFor([space(1228), space(1000)])).toEqual([])
  const args = { cluster: 'home', used: 1229, quota: 2048, percent: 60 }
  expect(findingsFor([space(900), space(1229)])).toEqual([['note finding.etcd-fills', args]])
  expect(findingsFor([space(1639)])).toEqual([
    ['asks finding.etcd-fills', { ...args, used: 1639, percent: 80 }],
  ])
})

it("the etcd space check uses the quota that etcd reports, falling back to the spec's", () => {
  expect(findingsFor([space(1639)], { quotaGb: 4 })).toEqual([])
  expect(findingsFor([space(1639, { quotaMb: 2048 })], { quotaGb: 4 })).toHaveLength(1)
})

it('etcd is reported as full when any member says so, regardless of usage', () => {
  expect(findingsFor([space(300, { full: true }), space(1900)])).toEqual([
    ['asks finding.etcd-full', { cluster: 'home', used: 1900, quota: 2048 }],
  ])
})

it('the etcd space check reports nothing when the usage data is missing or stale', () => {
  expect(findingsFor([undefined])).toEqual([])
  expect(findingsFor([space(2000)], { ago: 60_000 })).toEqual([])
})
