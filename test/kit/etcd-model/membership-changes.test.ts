import { describe, expect, it } from 'vitest'
import {
  checkAddLearner,
  checkPromoteLearner,
  checkRemoveMember,
  type MemberSeenByLeader,
} from './membership-changes.ts'
import { ETCD_REFUSALS } from './refusals.ts'

const voter = (id: string, more: Partial<MemberSeenByLeader> = {}): MemberSeenByLeader => ({
  id,
  name: `n${id}-00000000`,
  learner: false,
  synced: true,
  connectedMs: Infinity,
  ...more,
})
const learner = (id: string, more: Partial<MemberSeenByLeader> = {}): MemberSeenByLeader =>
  voter(id, { learner: true, ...more })
const DISCONNECTED = { connectedMs: null }
const JUST_RECONNECTED = { connectedMs: 4_999 }

describe('checkAddLearner', () => {
  it.each([
    ['is accepted by a single voter', [voter('1')], null],
    ['waits while there is another learner', [voter('1'), learner('2')], ETCD_REFUSALS.tooManyLearners],
    [
      'waits while a voter is disconnected',
      [voter('1'), voter('2'), voter('3', DISCONNECTED)],
      ETCD_REFUSALS.unhealthy,
    ],
    [
      'waits until a voter has been back for 5 s',
      [voter('1'), voter('2', JUST_RECONNECTED)],
      ETCD_REFUSALS.unhealthy,
    ],
  ])('adding an etcd learner %s', (_what, members, refusal) => {
    expect(checkAddLearner(members)).toBe(refusal)
  })
})

describe('checkPromoteLearner', () => {
  it.each([
    ['succeeds for a learner that has caught up', [voter('1'), learner('2')], null],
    [
      'is refused for a learner that is behind',
      [voter('1'), learner('2', { synced: false })],
      ETCD_REFUSALS.notInSync,
    ],
    ['is refused for a voter', [voter('1'), voter('2')], ETCD_REFUSALS.isVoter],
    ['is refused for an unknown member', [voter('1')], ETCD_REFUSALS.noMember],
    [
      'is refused while too few members have started',
      [voter('1'), voter('3', { name: '' }), voter('4', { name: '' }), learner('2')],
      ETCD_REFUSALS.tooFewStarted,
    ],
  ])('promoting an etcd member %s', (_what, members, refusal) => {
    expect(checkPromoteLearner(members, '2')).toBe(refusal)
  })
})

describe('checkRemoveMember', () => {
  it.each([
    [
      'succeeds for a learner even if a voter is disconnected',
      [voter('1'), voter('3', DISCONNECTED), learner('2')],
      null,
    ],
    ['succeeds for a disconnected voter', [voter('1'), voter('3'), voter('2', DISCONNECTED)], null],
    ['succeeds for one of two voters', [voter('1'), voter('2')], null],
    [
      'is refused if the others would lack a quorum',
      [voter('1'), voter('3', DISCONNECTED), voter('2')],
      ETCD_REFUSALS.unhealthy,
    ],
    ['is refused for the last member', [voter('2')], ETCD_REFUSALS.tooFewStarted],
    ['is refused for an unknown member', [voter('1')], ETCD_REFUSALS.noMember],
  ])('removing an etcd member %s', (_what, members, refusal) => {
    expect(checkRemoveMember(members, '2')).toBe(refusal)
  })
})
