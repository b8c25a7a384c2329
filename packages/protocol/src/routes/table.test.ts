import { expect, it } from 'vitest'
import { routeUrl } from './table.ts'

it('routeUrl fills in every path parameter', () => {
  expect(routeUrl('copy.download', { params: { name: 'home', snapshot: 'nightly-1' } })).toBe(
    '/api/v1/clusters/home/snapshots/nightly-1/copy',
  )
})

it("routeUrl percent-encodes path parameters so that they can't alter the path", () => {
  expect(routeUrl('host.read', { params: { name: '../runs?x=1' } })).toBe('/api/v1/hosts/..%2Fruns%3Fx%3D1')
})

it('routeUrl omits undefined query parameters', () => {
  expect(routeUrl('event.follow', { query: {} })).toBe('/api/v1/events')
  expect(routeUrl('event.follow', { query: { after: undefined } })).toBe('/api/v1/events')
  expect(routeUrl('host.logs', { params: { name: 'one' }, query: { unit: 'k3s', lines: '5' } })).toBe(
    '/api/v1/hosts/one/logs?unit=k3s&lines=5',
  )
})
