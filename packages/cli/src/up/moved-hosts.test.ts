import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { useEmptyConfig } from '@drover/test/kit/cli/api-servers.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { beforeEach, expect, it } from 'vitest'
import { profilePath } from '../client/profile.ts'
import { fleetFolderOf, rememberHosts } from '../direct/known-fleet.ts'
import { parseDestination } from '../ssh/destination.ts'
import { specWithNewAddresses, withKnownLogins } from './moved-hosts.ts'

beforeEach(useEmptyConfig)

const ioAnswering = (answer: unknown) =>
  ({ ...createFakeIo(), client: () => ({ call: async () => answer }) }) as never

it('after two hosts have swapped addresses, ssh checks the key of the host that is there now', async () => {
  mkdirSync(dirname(profilePath()), { recursive: true })
  writeFileSync(profilePath(), '{}')
  const known = Object.entries({ one: 'ada@10.0.0.11', two: 'root@10.0.0.12' }).map(([name, login]) => ({
    name,
    ssh: parseDestination(login),
    hostname: null,
    addresses: [],
  }))
  rememberHosts(fleetFolderOf(createFakeIo().profile()), known, [])
  const io = ioAnswering([
    { name: 'one', online: true, inventory: { network: { nics: [{ addresses: [{ ip: '10.0.0.12' }] }] } } },
    { name: 'two', online: true, inventory: { network: { nics: [{ addresses: [{ ip: '10.0.0.11' }] }] } } },
  ])
  const logins = await withKnownLogins(io, ['10.0.0.12', 'pi@10.0.0.11', '10.0.0.99'].map(parseDestination))
  expect(logins.map(({ args }) => args.join(' '))).toEqual([
    '-o HostKeyAlias=10.0.0.11 ada@10.0.0.12',
    '-o HostKeyAlias=10.0.0.12 pi@10.0.0.11',
    '10.0.0.99',
  ])
})

const APPROVED = 'network: {node: 10.0.0.0/24} # the LAN\nvip: {address: 10.0.0.50}\n'

const moveSpec = (written: string, address: string, answer: string | null) => {
  const progress = { print: () => '', pause: () => '', resume: () => '', io: { ask: async () => answer } }
  return specWithNewAddresses(
    { progress, commandLine: 'drover up' } as never,
    ioAnswering({ members: [{ host: 'one', ip: '10.0.0.11' }] }),
    {
      target: { name: 'home', file: 'home.yaml', written, approved: { text: APPROVED } },
      hosts: [{ host: { name: 'one' }, ssh: { facts: { addresses: [`${address}/24`] } } }],
    } as never,
  )
}

it('the spec keeps its comments, and an address that the user has changed', async () => {
  expect(await moveSpec(APPROVED.replace('10.0.0.50', '192.168.7.9'), '192.168.7.101', null)).toBe(
    'network: {node: 192.168.7.0/24} # the LAN\nvip: {address: 192.168.7.9}\n',
  )
})

it('drover up asks for a virtual IP whose place a host has taken, and stops without an answer', async () => {
  expect(await moveSpec(APPROVED, '192.168.7.50', '192.168.7.60')).toContain('address: 192.168.7.60')
  await expect(moveSpec(APPROVED, '192.168.7.50', null)).rejects.toThrow('vip.address was 10.0.0.50')
})
