import { expect, it } from 'vitest'
import { isRetryableJoinError, classifyJoin } from './join.ts'
import { ETCD_REFUSALS } from './refusals.ts'

const SELF = { node: 'p-2', name: 'p-2-f4edddc2', ip: '10.0.0.12' }
const first = { name: 'p-1-56d8ffb8', ip: '10.0.0.11' }

it.each([
  ['is added if no member has its name or address', 'new', []],
  ['resumes as its existing member', 'member', [{ name: SELF.name, ip: SELF.ip }]],
  ['adopts an unstarted member at its address', 'member', [{ name: '', ip: SELF.ip }]],
  ['ignores a member with its exact name at another address', 'new', [{ name: SELF.name, ip: '10.0.0.13' }]],
  ['fails if another member has its node name', 'duplicate', [{ name: 'p-2-00000000', ip: '10.0.0.13' }]],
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
