import { expect, it } from 'vitest'
import { parseDestination } from '../ssh/destination.ts'
import { leaveOutHosts } from './leave-out-hosts.ts'

const HOSTS = ['root@two', 'root@three'].map(parseDestination)

it('leaves out the named hosts', () => {
  expect(leaveOutHosts(HOSTS, ['root@two'])).toEqual([parseDestination('root@three')])
})

it('refuses a name that matches no host, because the host that was meant would still be used', () => {
  expect(() => leaveOutHosts(HOSTS, ['two'])).toThrow("--without two isn't one of the hosts")
})

it('refuses to leave out all hosts', () => {
  expect(() => leaveOutHosts(HOSTS, ['root@two', 'root@three'])).toThrow('leaves no host')
})
