import type { ClusterResponse, EtcdResponse } from '@drover/protocol'
import { SAMPLE_CLUSTER, SAMPLE_ETCD_STATUS } from '@drover/test/kit/cli/fixtures.ts'
import { expect, it } from 'vitest'
import { renderFailureImpact } from '../../commands/describe.ts'

const [member] = SAMPLE_CLUSTER.members
const [voter] = SAMPLE_ETCD_STATUS.members
if (member === undefined || voter === undefined) throw new Error('the fixtures have members')

const clusterOf = (
  members: Partial<EtcdResponse['members'][number]>[],
  more: Partial<EtcdResponse>,
): ClusterResponse => ({
  ...SAMPLE_CLUSTER,
  members: [
    ...members.map((_, at) => ({
      ...member,
      host: `node-${String(at + 1)}`,
      ip: `10.0.0.${String(11 + at)}`,
    })),
    { ...member, host: 'node-9', role: 'agent' as const, ip: '10.0.0.19' },
  ],
  etcd: {
    ...SAMPLE_ETCD_STATUS,
    members: members.map((one, at) => ({
      ...voter,
      leader: at === 0,
      host: `node-${String(at + 1)}`,
      ...one,
    })),
    ...more,
  },
})
const lines = (cluster: ClusterResponse): readonly string[] =>
  renderFailureImpact(cluster)
    .trim()
    .split('\n')
    .slice(2)
    .map((line) => line.trim().replaceAll(/ {2,}/g, ' | '))

it('losing one of three etcd voters keeps quorum, and breaks only the plain kubeconfigs that point to that server', () => {
  expect(lines(clusterOf([{}, {}, {}], { voters: 3, healthy: 3, quorum: 2, tolerates: 1 }))).toEqual([
    "node-1 | server | 2 of 3 voters would be left, and 2 must agree: writes would continue, but one more server failure would stop them; the quick start's kubeconfig would switch to another server, but a plain one would stop working (get one that fails over with drover kubeconfig home --failover)",
    'node-2 | server | 2 of 3 voters would be left, and 2 must agree: writes would continue, but one more server failure would stop them',
    'node-3 | server | 2 of 3 voters would be left, and 2 must agree: writes would continue, but one more server failure would stop them',
    'node-9 | agent | the control plane would keep running; its pods would start elsewhere, unless they need a volume on it',
  ])
})

it('with one of three voters down, losing another stops the API', () => {
  const [, second, third] = lines(
    clusterOf([{}, {}, { healthy: false }], { voters: 3, healthy: 2, quorum: 2, tolerates: 0 }),
  )
  expect(second).toBe(
    "node-2 | server | 1 of 3 voters would be left, and 2 must agree: the cluster couldn't accept writes, and its API would stop",
  )
  expect(third).toBe(
    'node-3 | server | 2 of 3 voters would be left, and 2 must agree: writes would continue, but one more server failure would stop them',
  )
})

it("losing a learner or a server without an etcd member doesn't affect quorum", () => {
  const cluster = clusterOf([{}, { member: 'learner' }, {}], {
    voters: 1,
    healthy: 1,
    quorum: 1,
    tolerates: 0,
  })
  const etcd = cluster.etcd && { ...cluster.etcd, members: cluster.etcd.members.slice(0, 2) }
  const [, second, third] = lines({ ...cluster, etcd })
  expect([second, third]).toEqual([
    "node-2 | server | its etcd member isn't a voter yet: etcd would lose only that copy",
    'node-3 | server | it has no etcd member, so etcd would lose no data',
  ])
})

it("a server isn't said to hold no data while a member has no host or no member reports", () => {
  const counts = { voters: 3, healthy: 0, quorum: 2, tolerates: 0 }
  for (const cluster of [
    clusterOf([{}, {}, { host: null }], counts),
    clusterOf([{}, {}, {}], { ...counts, members: [] }),
  ])
    expect(lines(cluster)[2]).toContain("may still hold a copy of the cluster's data")
})

it('losing the only server of a SQLite cluster stops the API', () => {
  expect(lines(SAMPLE_CLUSTER)).toEqual([
    "node-1 | server | the API and all data would be unavailable until it's back or restored from a snapshot: no other server has a copy; pods on agents would keep running",
  ])
})

it('the failure impact table explains the effect on kubeconfigs that use a virtual IP or DNS name', () => {
  const three = clusterOf([{}, {}, {}], { voters: 3, healthy: 3, quorum: 2, tolerates: 1 })
  const vip = { address: '10.0.0.50', hosts: ['node-2'] }
  const [first, second] = lines({ ...three, apiEndpoint: 'https://10.0.0.50:6443', vip })
  expect(first).not.toContain('kubeconfigs')
  expect(second).toContain(
    '; 10.0.0.50, which kubeconfigs point to, would move to another server within seconds',
  )
  const named = lines({ ...three, apiEndpoint: 'https://k3s.example.org:6443' })
  expect(named.filter((line) => line.includes('point to k3s.example.org, and work as long as'))).toHaveLength(
    3,
  )
})
