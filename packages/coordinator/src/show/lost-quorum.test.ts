import { BARE_TOLD, type HostId, render } from '@drover/protocol'
import { expect, it } from 'vitest'
import { emptyWorld } from '../world/world.ts'
import { findLostQuorum } from './lost-quorum.ts'

/** Takes the servers' states, separated by spaces. A starting server has no responding etcd member. */
const found = (servers: string): readonly string[] => {
  const world = emptyWorld()
  for (const [at, is] of servers.split(' ').entries()) {
    const id = `s${String(at + 1)}` as HostId
    const isUp = is === 'votes' || is === 'silent'
    const etcd = isUp ? { id, member: 'voter', healthy: true, leader: 's1' } : null
    const facts = { ...BARE_TOLD, etcd, k3s: { wasActive: true, state: isUp ? 'active' : is } }
    world.hosts.set(id, { id, name: id, facts: { value: { facts }, seenAt: 5 } } as never)
    world.live.set(id, { online: is !== 'silent', onlineAt: 0, clockOffsetMs: null })
  }
  const roles = Object.fromEntries([...world.hosts.keys()].map((id) => [id, 'server']))
  return findLostQuorum(world, { name: 'home', settled: { roles } } as never, 10).map(({ said }) =>
    render(said),
  )
}

it.each(['starting silent silent', 'starting stopped silent'])('reports lost quorum when the servers are: %s', (servers) => {
  expect(found(servers)).toEqual([
    'cluster home has lost its quorum and takes no writes: 1 of 3 servers are left, and it takes 2; missing: s2, s3',
  ])
})

it.each(['votes silent silent', 'silent silent silent', 'starting starting silent', 'stopped'])(
  'reports nothing without evidence of lost quorum when the servers are: %s',
  (servers) => {
    expect(found(servers)).toEqual([])
  },
)
