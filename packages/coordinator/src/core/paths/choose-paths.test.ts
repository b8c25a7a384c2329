import { PATH_PROBE_LIMITS } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { type ProbeEndpoint, requiredPortsBetween, probePeersOf } from './choose-paths.ts'

const buildEndpoints = (count: number): readonly ProbeEndpoint[] =>
  Array.from({ length: count }, (_, at) => {
    const name = `h${String(at)}`
    return { id: hostIdOf(name), name, role: at < 3 ? 'server' : 'agent', ip: '', iface: '' }
  })

it('requires etcd ports only between servers, and only the WireGuard port of the IP family in use', () => {
  const spec = buildSpec({ servers: { count: 3 }, network: { flannel: 'wireguard-native' } })
  const ports = (from: ProbeEndpoint['role'], role: ProbeEndpoint['role']) =>
    requiredPortsBetween(spec, from, { role }).map(({ port }) => port)
  expect(ports('server', 'server')).toEqual([2379, 2380, 6443, 10_250, 51_820])
  expect(ports('agent', 'server')).toEqual([6443, 10_250, 51_820])
})

it('has each of 100 hosts probe all the others, starting with its successor', () => {
  const peers = probePeersOf(buildEndpoints(100), 98).map(({ name }) => name)
  expect([peers.length, ...peers.slice(0, 2)]).toEqual([99, 'h99', 'h0'])
})

it('with 1000 hosts, every host is probed and no host gets more peers than the limit', () => {
  const all = buildEndpoints(1_000)
  const peers = all.map((_, at) => probePeersOf(all, at))
  expect(Math.max(...peers.map(({ length }) => length))).toBeLessThanOrEqual(PATH_PROBE_LIMITS.peers)
  expect(new Set(peers.flat()).size).toBe(1_000)
  expect(peers[500]?.map(({ name }) => name)).toEqual(['h0', 'h1', 'h2', 'h501', 'h502', 'h503', 'h504'])
})
