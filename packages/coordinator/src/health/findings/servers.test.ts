import { DEFAULT_REPORTED_FACTS, type HostId, formatMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { findLostQuorum, findMissingServers } from './servers.ts'

/** Takes the servers' states, separated by spaces. A starting server has no responding etcd member. */
const siteOf = (servers: string) => {
  const state = emptyFleetState()
  const members = servers
    .split(' ')
    .map((_, at) => ({ id: `s${at + 1}`, name: `s${at + 1}`, peer: '', learner: false }))
  for (const [at, is] of servers.split(' ').entries()) {
    const id = `s${String(at + 1)}` as HostId
    const isUp = is === 'votes' || is === 'silent'
    const etcd = isUp ? { id, member: 'voter', healthy: true, leader: 's1', members } : null
    const facts = {
      ...DEFAULT_REPORTED_FACTS,
      etcd,
      claim: { cluster: 'home', incarnation: 1 },
      k3s: { wasActive: true, role: 'server', incarnation: 1, state: isUp ? 'active' : is },
    }
    state.hosts.set(id, {
      id,
      name: id,
      inventory: { sections: {} },
      facts: { value: { facts }, seenAt: 5 },
    } as never)
    state.live.set(id, { online: is !== 'silent', onlineAt: 0, clockOffsetMs: null })
  }
  const roles = Object.fromEntries([...state.hosts.keys()].map((id) => [id, 'server']))
  const cluster = { name: 'home', spec: { servers: { count: 3 } }, resolved: { roles, node: {} } } as never
  return { state, cluster, quorum: quorumOfCluster(state, cluster, 10) }
}

const findingsFor = (servers: string): readonly string[] => {
  const { state, cluster, quorum } = siteOf(servers)
  return findLostQuorum(state, cluster, quorum).map(({ said }) => formatMessage(said))
}

const missingIn = (servers: string, { apart = [], run }: { apart?: [] | null; run?: object } = {}) => {
  const { state, cluster, quorum } = siteOf(servers)
  if (run !== undefined) state.runs.set('home', run as never)
  const etcd = { members: [{ apart }] } as never
  return findMissingServers(state, cluster, { quorum, etcd }).map(({ said }) => [said.code, said.args])
}

it.each(['starting silent silent', 'starting stopped silent'])(
  "findLostQuorum reports lost etcd quorum when the servers' states are: %s",
  (servers) => {
    expect(findingsFor(servers)).toEqual([
      'cluster home has lost its quorum and accepts no writes: 1 of 3 servers are left, and it takes 2; missing: s2, s3',
    ])
  },
)

it("findLostQuorum gives no count if no server knows etcd's members", () => {
  expect(findingsFor('starting stopped stopped')).toEqual([
    "cluster home accepts no writes, and no server knows etcd's members, so Drover can't tell which of these it needs: s2, s3",
  ])
})

it.each(['votes silent silent', 'silent silent silent', 'starting starting silent', 'stopped'])(
  "findLostQuorum reports nothing, for lack of evidence, when the servers' states are: %s",
  (servers) => {
    expect(findingsFor(servers)).toEqual([])
  },
)

const COUNTS = { cluster: 'home', have: 2, want: 3, tolerates: 0 }

it.each([
  ['votes votes votes', []],
  ['votes votes', [['finding.fewer-servers', COUNTS]]],
  ['votes votes stopped', [['finding.server-stopped', { ...COUNTS, host: 's3' }]]],
  ['votes votes starting', [['finding.server-down', { ...COUNTS, host: 's3' }]]],
  ['votes votes silent', [['finding.server-down', { ...COUNTS, host: 's3' }]]],
  ['starting starting stopped', []],
])('findMissingServers names what a spec with three servers lacks when they are: %s', (servers, findings) => {
  expect(missingIn(servers)).toEqual(findings)
})

it("missing servers aren't reported during a run, or without reports on peers", () => {
  expect(missingIn('votes votes silent', { run: { state: { kind: 'running' }, startedAt: 0 } })).toEqual([])
  expect(missingIn('votes votes silent', { apart: null })).toEqual([])
})
