import { quorumOf } from '@drover/protocol'
import { expect, it } from 'vitest'
import { decideAddressMove, type MoveCandidate, STABLE_ADDRESS_MS } from './decide-address-move.ts'

const STATES = [
  { movedForMs: null, isVoting: true },
  { movedForMs: null, isVoting: false },
  { movedForMs: STABLE_ADDRESS_MS - 1, isVoting: false },
  { movedForMs: STABLE_ADDRESS_MS, isVoting: false },
  // Its last report may be from before the change.
  { movedForMs: STABLE_ADDRESS_MS, isVoting: true },
]

type Member = MoveCandidate & { role: string; isVoting: boolean }

const allClusters = ([role, ...rest]: readonly string[]): Member[][] =>
  role === undefined
    ? [[]]
    : allClusters(rest).flatMap((others) => {
        const name = `${role}-${String(rest.length)}`
        return STATES.map((state) => [{ id: name, name, role, ...state }, ...others])
      })

it.each([1, 2, 3, 5])(
  'with %i servers, hosts move exactly when all are stable and a majority stays',
  (count) => {
    for (const members of allClusters([...Array.from({ length: count }, () => 'server' as const), 'agent'])) {
      const staying = members.filter(
        (one) => one.role === 'server' && one.isVoting && one.movedForMs === null,
      )
      const isWaiting = members.some(({ movedForMs }) => movedForMs === STABLE_ADDRESS_MS - 1)
      const stable = members
        .filter(({ movedForMs }) => movedForMs === STABLE_ADDRESS_MS)
        .map(({ name }) => name)
      const voters = members
        .filter(({ role }) => role === 'server')
        .map(({ id, isVoting }) => ({ host: id, standing: isVoting ? 'voting' : 'waiting' }))
      expect(decideAddressMove(members, { voters, needed: quorumOf(count) })).toEqual(
        isWaiting || staying.length * 2 <= count ? [] : stable,
      )
    }
  },
)

it('the only server moves without a quorum if it is on SQLite', () => {
  const server = { name: 'one', role: 'server', movedForMs: STABLE_ADDRESS_MS, isVoting: false } as const
  expect(decideAddressMove([server], null)).toEqual(['one'])
})
