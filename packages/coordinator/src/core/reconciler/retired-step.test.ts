import { type Action, formatMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { describeStep } from '../planner/step-of.ts'
import { approvalKeyOf } from './check-approval.ts'

it('a stored action whose step no longer exists is described, and matched by its key', () => {
  const action = { kind: 'k3s.repair-settings', key: 'stored', params: {} } as unknown as Action
  expect(formatMessage(describeStep(action.kind, action.params))).toContain('k3s.repair-settings')
  expect(approvalKeyOf(action)).toBe('stored')
})
