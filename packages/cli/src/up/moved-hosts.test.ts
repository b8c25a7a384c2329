import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { createMessage, type Message } from '@drover/protocol'
import { useEmptyConfig } from '@drover/test/kit/cli/api-servers.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { beforeEach, expect, it } from 'vitest'
import { profilePath } from '../client/profile.ts'
import { fleetFolderOf, rememberHosts } from '../direct/known-fleet.ts'
import { parseDestination } from '../ssh/destination.ts'
import { textWithNewAddresses, withKnownLogins } from './moved-hosts.ts'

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

const SPEC = `network: {node: 10.0.0.0/24} # the LAN
vip: 10.0.0.50
firewall:
  admins:
    - 203.0.113.0/24 # the office
    - 10.0.0.0/24
`

const rewrite = (messages: readonly Message[], answer: string | null = null) => {
  const progress = { print: () => '', pause: () => '', resume: () => '', io: { ask: async () => answer } }
  return textWithNewAddresses(
    { progress, commandLine: 'drover up' } as never,
    { file: 'home.yaml', text: SPEC },
    {
      findings: messages.map((said) => ({ said })),
    } as never,
  )
}

it('the spec gets the addresses that its plan names, and keeps its comments', async () => {
  const edit = (field: string, to: string) => createMessage('finding.renumbered', { field, from: '', to })
  const edits = [
    edit('network.node', '192.168.7.0/24'),
    edit('vip.address', '192.168.7.50'),
    edit('firewall.admins', '203.0.113.0/24, 192.168.7.0/24'),
  ]
  expect(await rewrite(edits)).toBe(SPEC.replaceAll('10.0.0.', '192.168.7.'))
  expect(await rewrite([])).toBeNull()
})

it('drover up asks for a virtual IP whose place a host has taken, and stops without an answer', async () => {
  const unknown = [createMessage('finding.renumbered.unknown', { field: 'vip.address', from: '10.0.0.50' })]
  expect(await rewrite(unknown, '192.168.7.60')).toContain('vip: 192.168.7.60')
  await expect(rewrite(unknown)).rejects.toThrow('vip.address is 10.0.0.50')
})
