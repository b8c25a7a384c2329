import { DEFAULT_REPORTED_FACTS, type EtcdFact, type HostId } from '@drover/protocol'
import { expect, it } from 'vitest'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { etcdView } from './etcd.ts'

const IDS = [
  'h-aaaaaaaaaaaaaaaa',
  'h-bbbbbbbbbbbbbbbb',
  'h-cccccccccccccccc',
] as const satisfies readonly string[]
const MEMBERS = ['one', 'two', 'three'].map((name, index) => ({
  id: String(index + 1),
  name,
  peer: `https://10.0.0.${String(11 + index)}:2380`,
  learner: false,
}))

type MemberReport = {
  readonly peers: readonly string[] | null
  readonly online: boolean
  readonly leader?: null
  readonly isStopped?: true
}

/** Builds the view of three etcd members, each of whose hosts either reports or is unreachable. */
const viewOf = (reports: readonly MemberReport[]) => {
  const state = emptyFleetState()
  for (const [index, { peers, online, leader = '1', isStopped }] of reports.entries()) {
    const id = IDS[index] as HostId
    const own = { id: String(index + 1), member: 'voter', healthy: leader !== null, leader } as const
    const etcd: EtcdFact | null = isStopped ? null : { ...own, raftIndex: 7, members: MEMBERS }
    const facts = { value: { facts: { ...DEFAULT_REPORTED_FACTS, etcd, peers }, cluster: null }, seenAt: 5 }
    state.hosts.set(id, { id, name: MEMBERS[index]?.name, facts, inventory: { sections: {} } } as never)
    state.live.set(id, { online, onlineAt: 0, clockOffsetMs: null })
  }
  const resolved = {
    roles: Object.fromEntries(IDS.map((id) => [id, 'server'])),
    node: Object.fromEntries(IDS.map((id, index) => [id, { ip: `10.0.0.${String(11 + index)}` }])),
    seed: IDS[0],
    etcd: { heartbeatMs: 100, electionMs: 1000 },
  }
  const shown = etcdView(state, { name: 'home', resolved } as never, 10)
  if (shown === null) throw new Error('nothing shown')
  return shown
}

const unreachable: MemberReport = { peers: null, online: false }

it.each<[string, readonly MemberReport[], [healthy: number, tolerates: number]]>([
  ['all hosts are online', [1, 2, 3].map(() => ({ peers: ['1', '2', '3'], online: true })), [3, 1]],
  [
    'the other two are unreachable, but answer the online one',
    [{ peers: ['1', '2', '3'], online: true }, unreachable, unreachable],
    [3, 1],
  ],
  ['one of them answers', [{ peers: ['1', '3'], online: true }, unreachable, unreachable], [2, 0]],
  [
    'a Drover agent is too old to report which peers answer',
    [{ peers: null, online: true }, unreachable, unreachable],
    [2, 0],
  ],
  [
    'the online host knows no leader',
    [{ peers: ['1', '2'], online: true, leader: null }, unreachable, unreachable],
    [0, 0],
  ],
  ['the member of the last one has ended with its k3s', [unreachable, unreachable], [0, 0]],
  ['all hosts are unreachable', [unreachable, unreachable, unreachable], [0, 0]],
])(
  "etcdView counts healthy members from etcd's reports, not from host reachability: %s",
  (_what, reports, [healthy, tolerates]) => {
    expect(viewOf(reports)).toMatchObject({ voters: 3, healthy, tolerates })
  },
)

it("etcdView lists a member's disconnected peers only when its host is online and reports them", () => {
  const { members } = viewOf([
    { peers: ['2'], online: true },
    { peers: null, online: true },
    { peers: [], online: false },
  ])
  expect(members.map(({ name, apart }) => [name, apart])).toEqual([
    ['one', ['three']],
    ['three', null],
    ['two', null],
  ])
})

it("a stopped server's member keeps its host, and doesn't count as healthy", () => {
  const running = { peers: ['1', '2'], online: true }
  const { members, healthy } = viewOf([running, running, { peers: null, online: true, isStopped: true }])
  expect([healthy, members.find(({ id }) => id === '3')]).toMatchObject([2, { host: 'three', healthy: null }])
})
