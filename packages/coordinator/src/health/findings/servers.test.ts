import { DEFAULT_REPORTED_FACTS, type HostId, formatMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { findLostQuorum } from './servers.ts'

/** Takes the servers' states, separated by spaces. A starting server has no responding etcd member. */
const findingsFor = (servers: string): readonly string[] => {
  const state = emptyFleetState()
  for (const [at, is] of servers.split(' ').entries()) {
    const id = `s${String(at + 1)}` as HostId
    const isUp = is === 'votes' || is === 'silent'
    const etcd = isUp ? { id, member: 'voter', healthy: true, leader: 's1' } : null
    const facts = { ...DEFAULT_REPORTED_FACTS, etcd, k3s: { wasActive: true, state: isUp ? 'active' : is } }
    state.hosts.set(id, {
      id,
      name: id,
      inventory: { sections: {} },
      facts: { value: { facts }, seenAt: 5 },
    } as never)
    state.live.set(id, { online: is !== 'silent', onlineAt: 0, clockOffsetMs: null })
  }
  const roles = Object.fromEntries([...state.hosts.keys()].map((id) => [id, 'server']))
  return findLostQuorum(state, { name: 'home', resolved: { roles, node: {} } } as never, 10).map(
    ({ said: message }) => formatMessage(message),
  )
}

it.each(['starting silent silent', 'starting stopped silent'])(
  "findLostQuorum reports lost etcd quorum when the servers' states are: %s",
  (servers) => {
    expect(findingsFor(servers)).toEqual([
      'cluster home has lost its quorum and accepts no writes: 1 of 3 servers are left, and it takes 2; missing: s2, s3',
    ])
  },
)

it.each(['votes silent silent', 'silent silent silent', 'starting starting silent', 'stopped'])(
  "findLostQuorum reports nothing, for lack of evidence, when the servers' states are: %s",
  (servers) => {
    expect(findingsFor(servers)).toEqual([])
  },
)
