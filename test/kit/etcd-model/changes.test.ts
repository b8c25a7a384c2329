import { describe, expect, it } from 'vitest'
import { againstAdding, againstPromoting, againstRemoving, type SeenMember } from './changes.ts'
import { REFUSALS } from './refusals.ts'

const voter = (id: string, more: Partial<SeenMember> = {}): SeenMember => ({
  id,
  name: `n${id}-00000000`,
  learner: false,
  synced: true,
  connectedMs: Infinity,
  ...more,
})
const learner = (id: string, more: Partial<SeenMember> = {}): SeenMember =>
  voter(id, { learner: true, ...more })
const AWAY = { connectedMs: null }
const BACK = { connectedMs: 4_999 }

describe('checkAddLearner', () => {
  it.each([
    ['is taken by one voter', [voter('1')], null],
    ['waits while another one learns', [voter('1'), learner('2')], REFUSALS.tooManyLearners],
    ['waits while a voter is away', [voter('1'), voter('2'), voter('3', AWAY)], REFUSALS.unhealthy],
    ['waits until a voter has been back for 5 s', [voter('1'), voter('2', BACK)], REFUSALS.unhealthy],
  ])('a new learner %s', (_what, members, refusal) => {
    expect(againstAdding(members)).toBe(refusal)
  })
})

describe('checkPromoteLearner', () => {
  it.each([
    ['is given to a learner that has caught up', [voter('1'), learner('2')], null],
    ['is not given before', [voter('1'), learner('2', { synced: false })], REFUSALS.notInSync],
    ['is given once', [voter('1'), voter('2')], REFUSALS.isVoter],
    ['is given to nobody', [voter('1')], REFUSALS.noMember],
    [
      'is not given while too few have ever started',
      [voter('1'), voter('3', { name: '' }), voter('4', { name: '' }), learner('2')],
      REFUSALS.tooFewStarted,
    ],
  ])('a vote %s', (_what, members, refusal) => {
    expect(againstPromoting(members, '2')).toBe(refusal)
  })
})

describe('checkRemoveMember', () => {
  it.each([
    ['is granted to a learner, whoever is away', [voter('1'), voter('3', AWAY), learner('2')], null],
    ['is granted to one that is away', [voter('1'), voter('3'), voter('2', AWAY)], null],
    ['is granted to one of two', [voter('1'), voter('2')], null],
    [
      'is refused where the others would be too few',
      [voter('1'), voter('3', AWAY), voter('2')],
      REFUSALS.unhealthy,
    ],
    ['is refused to the last one', [voter('2')], REFUSALS.tooFewStarted],
    ['is refused where there is none', [voter('1')], REFUSALS.noMember],
  ])('removal %s', (_what, members, refusal) => {
    expect(againstRemoving(members, '2')).toBe(refusal)
  })
})
