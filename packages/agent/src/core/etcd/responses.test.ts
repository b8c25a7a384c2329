import { expect, it } from 'vitest'
import { etcdErrorMessage, parseEtcdHealth } from './responses.ts'

it('treats an etcd member as healthy only when /health reports "true"', () => {
  expect(parseEtcdHealth('{"health":"true","reason":""}')).toBe(true)
  for (const text of ['{"health":"false","reason":"RAFT NO LEADER"}', '{"health":true}', '{}', 'true', ''])
    expect(parseEtcdHealth(text)).toBe(false)
})

it('extracts an etcd error message, falling back to the raw response', () => {
  const message = 'etcdserver: can only promote a learner member which is in sync with leader'
  expect(etcdErrorMessage(JSON.stringify({ code: 9, message, details: [] }))).toBe(message)
  expect(etcdErrorMessage('Bad Gateway\n')).toBe('Bad Gateway')
  expect(etcdErrorMessage(`{"message":"${'x'.repeat(500)}"}`)).toHaveLength(200)
})
