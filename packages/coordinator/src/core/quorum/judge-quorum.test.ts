import { expect, it } from 'vitest'
import { canRegainQuorum, isQuorumMoving, judgeQuorum } from './judge-quorum.ts'

/**
 * Takes the servers a, b, c and so on. A suffix says that one has `moved`, is `joining`, has `old` data, was
 * `wiped` or `removed`, or is `empty` after a new installation.
 */
const serversOf = (states: string) =>
  states.split(' ').map((state, at) => {
    const [k3s, suffix] = state.split('+')
    return {
      id: 'abcde'[at],
      k3s,
      incarnation: suffix === 'wiped' ? null : 2 - Number(suffix === 'old'),
      hasMoved: suffix === 'moved',
      isJoining: suffix === 'joining',
      isEmpty: suffix === 'empty',
      isRemoved: suffix === 'removed',
    }
  })

/** Takes one letter for each member. A capital is reached by a voter, and x is none of the servers. */
const listOf = (letters: string, incarnation = 2) => ({
  seenAt: 7,
  incarnation,
  members: letters.split('').map((letter) => ({
    host: /x/i.test(letter) ? undefined : letter.toLowerCase(),
    isLearner: false,
    isReached: letter !== letter.toLowerCase(),
  })),
})

it.each([
  ['voting voting voting', 'ABC', 'held', '3 of 3'],
  ['voting offline offline', 'ABC', 'held', '3 of 3'],
  ['voting offline offline', 'abc', 'held', '2 of 3'],
  ['voting down down', 'ABC', 'lost', '1 of 3'],
  ['starting offline offline', 'abc', 'lost', '1 of 3'],
  ['starting starting offline', 'abc', 'lost', '2 of 3'],
  ['down offline offline', 'abc', 'unknown', '0 of 3'],
  ['offline offline offline', 'abc', 'unknown', '0 of 3'],
  ['offline offline offline offline', 'abc', 'unknown', '0 of 3'],
  ['starting+moved voting offline', 'aBX', 'held', '2 of 3'],
  ['voting voting+old voting+old', 'A', 'held', '1 of 1'],
  ['voting voting starting+joining', 'AB', 'held', '2 of 2'],
])(
  'with the servers %s and the list %s, the quorum is %s, and %s are left',
  (...[states, list, state, left]) => {
    const quorum = judgeQuorum(serversOf(states), listOf(list))
    expect([quorum.state, `${quorum.left} of ${quorum.voters.length}`, quorum.listedAt]).toEqual([
      state,
      left,
      7,
    ])
  },
)

it('without a list of this incarnation, the servers that have its data are the voters', () => {
  const quorum = judgeQuorum(serversOf('starting voting+old voting+old'), listOf('ABC', 1))
  expect(quorum).toMatchObject({
    state: 'lost',
    voters: [{ host: 'a', standing: 'waiting' }],
    listedAt: null,
  })
  expect([...quorum.standings.values()]).toEqual(['waiting', 'old-data', 'old-data'])
})

it('without a list, a server that etcd has removed is no voter', () => {
  expect(judgeQuorum(serversOf('starting unfit+removed'), null)).toMatchObject({
    voters: [{ host: 'a' }],
    needed: 1,
  })
})

it.each([
  ['down down offline', true],
  ['starting offline offline', false],
  ['starting unfit offline', false],
  ['starting unfit down', true],
  ['starting down+wiped offline', false],
  ['starting down+empty offline', false],
])('the connected ones of the servers %s can regain a quorum: %s', (states, expected) => {
  expect(canRegainQuorum(judgeQuorum(serversOf(states), listOf('abc')))).toBe(expected)
})

it.each([
  ['offline offline down', true],
  ['offline+wiped down', true],
  ['offline offline unfit', false],
])('without a list, the connected ones of the servers %s may regain a quorum: %s', (states, expected) => {
  expect(canRegainQuorum(judgeQuorum(serversOf(states), null))).toBe(expected)
})

it.each([
  ['down+moved voting offline', 'aBX', false],
  ['down+moved voting offline', 'aBc', false],
  ['down+moved starting starting', 'abc', false],
  ['down+moved starting offline', 'abc', true],
  ['down+moved down+moved starting', 'abc', true],
  ['down+moved starting unfit', 'abc', true],
  ['down offline offline', 'abc', false],
])('with the servers %s and the list %s, the whole cluster has to move: %s', (states, list, expected) => {
  expect(isQuorumMoving(judgeQuorum(serversOf(states), listOf(list)))).toBe(expected)
})

it('allows for an offline server whose last report predates the data that only joiners name', () => {
  const quorum = judgeQuorum(serversOf('offline+old down+joining down+joining'), null)
  expect([quorum.state, quorum.voters.map(({ host }) => host)]).toEqual(['unknown', ['a', 'b', 'c']])
})
