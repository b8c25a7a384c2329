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

const allClusters = ([role, ...rest]: readonly MoveCandidate['role'][]): MoveCandidate[][] =>
  role === undefined
    ? [[]]
    : allClusters(rest).flatMap((others) =>
        STATES.map((state) => [{ name: `${role}-${String(rest.length)}`, role, ...state }, ...others]),
      )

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
      expect(decideAddressMove(members, true)).toEqual(isWaiting || staying.length * 2 <= count ? [] : stable)
    }
  },
)

it('the only server moves without a quorum if it is on SQLite', () => {
  const server = { name: 'one', role: 'server', movedForMs: STABLE_ADDRESS_MS, isVoting: false } as const
  expect(decideAddressMove([server], false)).toEqual(['one'])
})
