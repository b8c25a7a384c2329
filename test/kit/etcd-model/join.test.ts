import { expect, it } from 'vitest'
import { isRetryableJoinError, classifyJoin } from './join.ts'
import { ETCD_REFUSALS } from './refusals.ts'

const SELF = { node: 'p-2', name: 'p-2-f4edddc2', ip: '10.0.0.12' }
const first = { name: 'p-1-56d8ffb8', ip: '10.0.0.11' }

it.each([
  ['asks to be added where nobody is like it', 'new', []],
  ['goes on as the member that it is', 'member', [{ name: SELF.name, ip: SELF.ip }]],
  ['takes a member at its address that has never started for its own', 'member', [{ name: '', ip: SELF.ip }]],
  ['does not go by the name alone', 'new', [{ name: SELF.name, ip: '10.0.0.13' }]],
  ['gives up where another member has its name', 'duplicate', [{ name: 'p-2-00000000', ip: '10.0.0.13' }]],
])('a joining server %s', (_what, expected, others) => {
  expect(classifyJoin([first, ...others], SELF)).toBe(expected)
})

it('a joining server retries only after transient refusals', () => {
  expect(Object.values(ETCD_REFUSALS).filter(({ message }) => isRetryableJoinError(message))).toEqual([
    ETCD_REFUSALS.tooManyLearners,
    ETCD_REFUSALS.tooFewStarted,
    ETCD_REFUSALS.unhealthy,
  ])
})
