import { expect, it } from 'vitest'
import { requiredK3sPorts } from './required-ports.ts'

const ETCD = [2379, 2380, 2381, 2382]

it.each([
  ['server', ['cluster-init'], ETCD],
  ['server', ['server', 'token-file'], ETCD],
  ['server', ['token-file'], []],
  ['agent', ['server'], []],
] as const)('a k3s %s with config keys %j needs the etcd ports %j', (role, keys, etcd) => {
  expect(requiredK3sPorts(role, keys).filter((port) => port < 3000)).toEqual(etcd)
  expect(requiredK3sPorts(role, keys)).toContain(10250)
})

it('a default port is not required when the k3s config sets another port in its place', () => {
  expect(requiredK3sPorts('server', ['https-listen-port', 'lb-server-port'])).not.toContain(6443)
  expect(requiredK3sPorts('server', ['https-listen-port', 'lb-server-port'])).not.toContain(6444)
  expect(requiredK3sPorts('server', ['apiserver-port'])).not.toContain(6444)
})
