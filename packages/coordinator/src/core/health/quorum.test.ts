import { expect, it } from 'vitest'
import { judgeQuorum } from '../quorum/judge-quorum.ts'
import { damagedDatastoreFix } from './quorum.ts'

it.each([
  ['unfit starting offline', undefined],
  ['unfit down down', undefined],
  ['unfit unfit starting', 'restore'],
  ['unfit', 'restore'],
])('with the servers %s, the remedy for a damaged datastore is %s', (states, remedy) => {
  const servers = states.split(' ').map((k3s, at) => ({ id: `h${at}`, k3s, incarnation: 1 }))
  const input = {
    hasRestorePoint: true,
    etcd: { voters: servers.length },
    quorum: judgeQuorum(servers, null),
  }
  expect(damagedDatastoreFix({ reason: 'QuorumLost' }, input).remedy?.kind).toBe(remedy)
})
