import { expect, it } from 'vitest'
import { checkMemberRemoval } from './membership.ts'

const member = (id: string, more: { readonly learner?: boolean; readonly name?: string } = {}) => ({
  id,
  name: `s${id}-f4edddc2`,
  peer: '',
  learner: false,
  ...more,
})
const THREE = [member('1'), member('2'), member('3')]

it.each([
  ['a learner', [...THREE, member('4', { learner: true })], { id: '4', self: '1', only: 'learner' }, null],
  [
    'a voter where only a learner may go',
    THREE,
    { id: '3', self: '1', only: 'learner' },
    'its member is a voter, and this order may only remove a learner',
  ],
  ['a voter of three', THREE, { id: '3', self: '1', only: 'any' }, null],
  ['a voter of two', THREE.slice(0, 2), { id: '2', self: '1', only: 'any' }, null],
  ['itself', THREE, { id: '1', self: '1', only: 'any' }, "a member can't remove itself"],
  [
    'a voter beside one that never started',
    [member('1'), member('2', { name: '' }), member('3')],
    { id: '3', self: '1', only: 'any' },
    'that would leave 1 of 2 voters running, and quorum needs 2',
  ],
  ['nobody', THREE, { id: '9', self: '1', only: 'any' }, null],
] as const)(
  'checkMemberRemoval allows a safe etcd member removal and explains an unsafe one: %s',
  (...[, members, removal, message]) => {
    expect(checkMemberRemoval(members, removal)).toBe(message)
  },
)
