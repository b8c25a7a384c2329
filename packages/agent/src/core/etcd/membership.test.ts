import { expect, it } from 'vitest'
import type { EtcdListMember } from './responses.ts'
import { findEtcdMember } from './membership.ts'

const member = (id: string, name: string, ip: string): EtcdListMember => ({
  id,
  name,
  peer: `https://${ip}:2380`,
  learner: true,
})
const voter = (id: string, name: string, ip: string): EtcdListMember => ({
  ...member(id, name, ip),
  learner: false,
})
const ONE = voter('1', 'one-56d8ffb8', '10.0.0.11')
const LEARNER = { is: 'learner', id: '2', peer: 'https://10.0.0.12:2380' }
const TWO = { node: 'two', ip: '10.0.0.12' }

it("finds a Node's etcd member as a named learner, an unstarted learner or a voter", () => {
  expect(findEtcdMember([ONE, member('2', 'two-f4edddc2', '10.0.0.12')], TWO)).toEqual(LEARNER)
  expect(findEtcdMember([ONE, member('2', '', '10.0.0.12')], TWO)).toEqual(LEARNER)
  expect(findEtcdMember([ONE, voter('2', 'two-f4edddc2', '10.0.0.12')], TWO)).toEqual({
    is: 'voter',
    id: '2',
  })
})

it('an etcd member is found by its IPv6 peer address in any notation', () => {
  expect(
    findEtcdMember([member('2', 'two-f4edddc2', '[fd00::12]')], { node: 'two', ip: 'fd00:0:0:0:0:0:0:12' }),
  ).toEqual({ ...LEARNER, peer: 'https://[fd00::12]:2380' })
})

it.each([
  ['no member has its address', [ONE], 'there is no etcd member at 10.0.0.12 yet'],
  [
    'the address only begins like it',
    [member('2', 'two-f4edddc2', '10.0.0.120')],
    'there is no etcd member at 10.0.0.12 yet',
  ],
  [
    'it is of another Node',
    [member('2', 'three-f4edddc2', '10.0.0.12')],
    "the etcd member at 10.0.0.12 is three-f4edddc2, which doesn't belong to two",
  ],
  [
    'its Node only begins like it',
    [member('2', 'two-b-f4edddc2', '10.0.0.12')],
    "the etcd member at 10.0.0.12 is two-b-f4edddc2, which doesn't belong to two",
  ],
  [
    'the name is no name that k3s gives',
    [member('2', 'two', '10.0.0.12')],
    "the etcd member at 10.0.0.12 is two, which doesn't belong to two",
  ],
  [
    'it is at another address',
    [member('2', 'two-f4edddc2', '10.0.0.13')],
    'there is no etcd member at 10.0.0.12 yet',
  ],
  [
    'the peer is no URL',
    [{ id: '2', name: 'two-f4edddc2', peer: '10.0.0.12', learner: true }],
    'there is no etcd member at 10.0.0.12 yet',
  ],
] as const)('reports the etcd member as absent when %s', (_name, members, message) => {
  expect(findEtcdMember(members, TWO)).toEqual({ is: 'absent', message })
})

it('reports two matching etcd members as ambiguous', () => {
  const both = [voter('2', 'two-f4edddc2', '10.0.0.12'), member('3', '', '10.0.0.12')]
  expect(findEtcdMember(both, TWO)).toEqual({
    is: 'ambiguous',
    message: 'two etcd members have the address 10.0.0.12: 2 (two-f4edddc2), 3 ()',
  })
})
