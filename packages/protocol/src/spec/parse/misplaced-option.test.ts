import { expect, it } from 'vitest'
import { checkSpecOffline } from '../index.ts'

const reasonFor = (k3s: string, more = ''): string | undefined =>
  checkSpecOffline(`cluster: home\nk3s: { version: stable${k3s} }\nservers: { count: 1 }\n${more}`, {})
    .errors[0]?.reason

it('a k3s option outside options is answered with its place', () => {
  expect(reasonFor(', disable: [traefik]')).toContain('options: { disable: … }')
  expect(reasonFor('', 'disable: [traefik]')).toContain('options: { disable: … }')
  expect(reasonFor('', 'network: { cluster-cidr: 10.1.0.0/16 }')).toContain('use network.pods')
})
