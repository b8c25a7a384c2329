import { expect, it } from 'vitest'
import { parseEtcdCount } from './responses.ts'

it('parses the key count and revision, treating an omitted count as zero', () => {
  expect(
    parseEtcdCount(
      '{"header":{"cluster_id":"1","member_id":"2","revision":"645","raft_term":"2"},"count":"312"}',
    ),
  ).toEqual({ count: 312, revision: 645 })
  expect(parseEtcdCount('{"header":{"revision":"1"}}')).toEqual({ count: 0, revision: 1 })
})

it.each([
  ['a bare number', '{"header":{"revision":"1"},"count":3}'],
  ['a number that none of ours holds', '{"header":{"revision":"9007199254740993"}}'],
  ['a refusal', '{"code":14,"message":"etcdserver: no leader"}'],
  ['nothing', ''],
])('returns null for an etcd count response with %s', (_name, text) => {
  expect(parseEtcdCount(text)).toBeNull()
})
