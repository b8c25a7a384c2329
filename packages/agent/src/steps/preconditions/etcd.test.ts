import { expect, it } from 'vitest'
import type { EtcdReader } from '../../host/etcd.ts'
import type { HostReader } from '../../host/host.ts'
import { checkQuorumForRestart } from './etcd.ts'

/** Runs the check on the first of a space-separated list of member states, and returns its refusal message. */
const refusalFor = async (members: string, leader: string | null = '0'): Promise<string | null> => {
  const listed = members
    .split(' ')
    .map((is, at) => ({ id: String(at), name: `s${String(at)}`, peer: is, learner: is === 'learner' }))
  const etcd = {
    status: async () => ({ id: '0', leader }),
    members: async () => listed,
    canReachPeer: async (peer: string) => peer !== 'down',
  } as unknown as EtcdReader
  const files = { stat: async () => null } as unknown as HostReader['files']
  return (await checkQuorumForRestart({ etcd, files }))?.message ?? null
}

it.each(['up', 'up up', 'up up up', 'up up up up down'])(
  'allows a restart when the etcd members are %s',
  async (members) => {
    expect(await refusalFor(members)).toBeNull()
  },
)

it('refuses a restart that would lose quorum, and reports the voter counts', async () => {
  expect(await refusalFor('up up down learner')).toBe(
    'its restart would leave 1 of 3 etcd voters, and quorum needs 2 (unreachable: s2)',
  )
  expect(await refusalFor('up down up down up')).toContain(
    '2 of 5 etcd voters, and quorum needs 3 (unreachable: s1, s3)',
  )
})

it('allows a restart when quorum is already lost', async () => {
  expect(await refusalFor('up down down', null)).toBeNull()
})
