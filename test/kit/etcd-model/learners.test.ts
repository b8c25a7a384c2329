import { expect, it } from 'vitest'
import { decideLearnerAction } from './learners.ts'

it.each([
  ['promote', 'has caught up, however long that took', { synced: true, stillMs: 300_000 }],
  ['wait', 'still moves, or did a moment ago', { synced: false, stillMs: 299_999 }],
  ['remove', 'has not moved for five minutes', { synced: false, stillMs: 300_000 }],
])('k3s chooses to %s a learner that %s', (action, _which, learner) => {
  expect(decideLearnerAction(learner)).toBe(action)
})
