import { expect, it } from 'vitest'
import { judgeQuorum } from '../quorum/judge-quorum.ts'
import { damagedDatastoreFix } from './quorum.ts'

it.each([
  ['unfit starting offline', undefined],
  ['unfit down down', undefined],
  ['unfit unfit starting', 'restore'],
  ['unfit', 'restore'],
  ['unfit unfit starting', undefined, 'unknown'],
])('with the servers %s, the remedy for a damaged datastore is %s', (states, remedy, list = 'known') => {
  const servers = states.split(' ').map((k3s, at) => ({ id: `h${at}`, k3s, incarnation: 1 }))
  const input = {
    hasRestorePoint: true,
    etcd: { voters: servers.length },
    quorum: judgeQuorum(
      servers,
      list === 'known'
        ? { seenAt: 0, incarnation: 1, members: servers.map(({ id }) => ({ host: id })) }
        : null,
    ),
  }
  expect(damagedDatastoreFix({ reason: 'QuorumLost' }, input).remedy?.kind).toBe(remedy)
})
