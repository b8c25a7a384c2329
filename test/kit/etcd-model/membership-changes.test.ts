import { describe, expect, it } from 'vitest'
import {
  checkAddLearner,
  checkPromoteLearner,
  checkRemoveMember,
  type LeaderViewMember,
} from './membership-changes.ts'
import { ETCD_REFUSALS } from './refusals.ts'

const voter = (id: string, more: Partial<LeaderViewMember> = {}): LeaderViewMember => ({
  id,
  name: `n${id}-00000000`,
  learner: false,
  synced: true,
  connectedMs: Infinity,
  ...more,
})
const learner = (id: string, more: Partial<LeaderViewMember> = {}): LeaderViewMember =>
  voter(id, { learner: true, ...more })
const DISCONNECTED = { connectedMs: null }
const JUST_RECONNECTED = { connectedMs: 4_999 }

describe('checkAddLearner', () => {
  it.each([
    ['is taken by one voter', [voter('1')], null],
    ['waits while another one learns', [voter('1'), learner('2')], ETCD_REFUSALS.tooManyLearners],
    [
      'waits while a voter is away',
      [voter('1'), voter('2'), voter('3', DISCONNECTED)],
      ETCD_REFUSALS.unhealthy,
    ],
    [
      'waits until a voter has been back for 5 s',
      [voter('1'), voter('2', JUST_RECONNECTED)],
      ETCD_REFUSALS.unhealthy,
    ],
  ])('a new learner %s', (_what, members, refusal) => {
    expect(checkAddLearner(members)).toBe(refusal)
  })
})

describe('checkPromoteLearner', () => {
  it.each([
    ['is given to a learner that has caught up', [voter('1'), learner('2')], null],
    ['is not given before', [voter('1'), learner('2', { synced: false })], ETCD_REFUSALS.notInSync],
    ['is given once', [voter('1'), voter('2')], ETCD_REFUSALS.isVoter],
    ['is given to nobody', [voter('1')], ETCD_REFUSALS.noMember],
    [
      'is not given while too few have ever started',
      [voter('1'), voter('3', { name: '' }), voter('4', { name: '' }), learner('2')],
      ETCD_REFUSALS.tooFewStarted,
    ],
  ])('a vote %s', (_what, members, refusal) => {
    expect(checkPromoteLearner(members, '2')).toBe(refusal)
  })
})

describe('checkRemoveMember', () => {
  it.each([
    ['is granted to a learner, whoever is away', [voter('1'), voter('3', DISCONNECTED), learner('2')], null],
    ['is granted to one that is away', [voter('1'), voter('3'), voter('2', DISCONNECTED)], null],
    ['is granted to one of two', [voter('1'), voter('2')], null],
    [
      'is refused where the others would be too few',
      [voter('1'), voter('3', DISCONNECTED), voter('2')],
      ETCD_REFUSALS.unhealthy,
    ],
    ['is refused to the last one', [voter('2')], ETCD_REFUSALS.tooFewStarted],
    ['is refused where there is none', [voter('1')], ETCD_REFUSALS.noMember],
  ])('removal %s', (_what, members, refusal) => {
    expect(checkRemoveMember(members, '2')).toBe(refusal)
  })
})
