import { expect, it } from 'vitest'
import { type RelayInput, relayRefusalOf, STREAM_LIMITS, streamLimitRefusalOf } from './relay.ts'

const HOST = { name: 'box-1', state: 'active', isCloned: false }
const CLUSTER = { name: 'shop-1', role: 'server', allowsRelay: true } as const

it.each<[string, Partial<RelayInput>, string | undefined]>([
  ["a server's API", {}, undefined],
  ["a free host's sshd", { target: 'ssh', cluster: null }, undefined],
  ["a free host's API", { cluster: null }, 'resource.conflict'],
  ["an agent's API", { cluster: { ...CLUSTER, role: 'agent' } }, 'resource.conflict'],
  ['sshd without the spec', { target: 'ssh', cluster: { ...CLUSTER, allowsRelay: false } }, 'relay.off'],
  ['a pending host', { host: { ...HOST, state: 'pending' } }, 'resource.conflict'],
  ['a cloned host', { host: { ...HOST, isCloned: true } }, 'host.clone'],
])('a stream to %s, with %j, gets the refusal %s', (_, input, code) => {
  expect(relayRefusalOf({ target: 'api', host: HOST, cluster: CLUSTER, isHeld: false, ...input })?.code).toBe(
    code,
  )
})

it("a token's limit counts its streams to all hosts, and no other token's", () => {
  const open = Array.from({ length: STREAM_LIMITS.perToken }, (_, at) => ({
    token: 'a',
    host: `box-${String(at)}`,
  }))
  expect(streamLimitRefusalOf(open, { token: 'a', host: 'new' }, 'api')?.message).toBe(
    'your token has reached its limit of 512 open streams',
  )
  expect(streamLimitRefusalOf(open.slice(1), { token: 'a', host: 'new' }, 'api')).toBeNull()
  expect(streamLimitRefusalOf(open, { token: 'b', host: 'new' }, 'api')).toBeNull()
})

it("one token can't take all of a host's streams, and several can't block its ssh", () => {
  const streamsOf = (token: string, length: number) => Array.from({ length }, () => ({ token, host: 'box' }))
  const ofOne = streamsOf('a', 64)
  const ofTwo = [...ofOne, ...streamsOf('b', 32)]
  expect(streamLimitRefusalOf(ofOne, { token: 'a', host: 'box' }, 'api')?.code).toBe('relay.limit')
  expect(streamLimitRefusalOf(ofOne, { token: 'b', host: 'box' }, 'api')).toBeNull()
  expect(streamLimitRefusalOf(ofTwo, { token: 'c', host: 'box' }, 'api')?.code).toBe('relay.limit')
  expect(streamLimitRefusalOf(ofTwo, { token: 'c', host: 'box' }, 'ssh')).toBeNull()
})
