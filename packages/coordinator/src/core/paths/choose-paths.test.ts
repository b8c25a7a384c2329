import { PATH_LIMITS } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { type End, neededPorts, peersOf } from './choose-paths.ts'

const endsOf = (count: number): readonly End[] =>
  Array.from({ length: count }, (_, at) => {
    const name = `h${String(at)}`
    return { id: hostIdOf(name), name, role: at < 3 ? 'server' : 'agent', ip: '', iface: '' }
  })

it('asks of etcd only between servers, and of WireGuard where that carries the pods', () => {
  const spec = buildSpec({ servers: { count: 3 }, network: { flannel: 'wireguard-native' } })
  const ports = (...roles: readonly [End['role'], End['role']]) =>
    neededPorts(spec, ...roles).map(({ port }) => port)
  expect(ports('server', 'server')).toEqual([2379, 2380, 6443, 10_250, 51_820, 51_821])
  expect(ports('agent', 'server')).toEqual([6443, 10_250, 51_820, 51_821])
})

it('has each of a hundred probe all others, beginning with the next', () => {
  const peers = peersOf(endsOf(100), 98).map(({ name }) => name)
  expect([peers.length, ...peers.slice(0, 2)]).toEqual([99, 'h99', 'h0'])
})

it('has each of a thousand probe the servers and be probed, within what a message takes', () => {
  const all = endsOf(1_000)
  const peers = all.map((_, at) => peersOf(all, at))
  expect(Math.max(...peers.map(({ length }) => length))).toBeLessThanOrEqual(PATH_LIMITS.peers)
  expect(new Set(peers.flat()).size).toBe(1_000)
  expect(peers[500]?.map(({ name }) => name)).toEqual(['h0', 'h1', 'h2', 'h501', 'h502', 'h503', 'h504'])
})
