import { expect, it } from 'vitest'
import { decideLearnerAction } from './learners.ts'

it.each([
  ['promote', 'has caught up, however long that took', { synced: true, stillMs: 300_000 }],
  ['wait', 'has made progress within five minutes', { synced: false, stillMs: 299_999 }],
  ['remove', 'has stalled for five minutes', { synced: false, stillMs: 300_000 }],
])('k3s chooses to %s a learner that %s', (action, _which, learner) => {
  expect(decideLearnerAction(learner)).toBe(action)
})
