import { EXAMPLE_RULESET, type Ruleset } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { expect, it } from 'vitest'
import { blockedSshSessions } from './check-firewall.ts'

const RULES: Ruleset = {
  ...EXAMPLE_RULESET,
  guarded: ['eth0'],
  nodes: ['10.0.0.11', '10.0.0.12'],
  servers: [],
  admins: ['198.51.100.0/24', '2001:db8::/32'],
  admit: [{ from: 'admins', proto: 'tcp', ports: [22] }],
  overlay: [],
}
const host = buildHost({
  name: 'one',
  measured: {
    addresses: [
      { iface: 'eth0', ip: '10.0.0.11', prefix: 24, dynamic: false },
      { iface: 'wg0', ip: 'fd00:0:0::1', prefix: 64, dynamic: false },
    ],
  },
})

const blocked = (
  ...sessions: readonly (readonly [peer: string, port: number, local: string])[]
): readonly string[] => {
  const ssh = sessions.map(([peer, port, local]) => ({ peer, port, local }))
  return blockedSshSessions({ ...host, own: { ...host.own, firewall: { ...host.own.firewall, ssh } } }, RULES)
}

it('lists the SSH sessions that would be blocked, without duplicates', () => {
  expect(
    blocked(
      ['203.0.113.9', 22, '10.0.0.11'],
      ['203.0.113.9', 22, '10.0.0.11'],
      ['198.51.100.7', 2222, '10.0.0.11'],
    ),
  ).toEqual(['203.0.113.9 to port 22', '198.51.100.7 to port 2222'])
})

it("SSH sessions from allowed peers, through a tunnel or on loopback aren't reported as blocked", () => {
  expect(
    blocked(
      ['198.51.100.7', 22, '10.0.0.11'],
      ['2001:db8::9', 22, '2001:db8::1'],
      ['203.0.113.9', 22, 'fd00::1'],
      ['127.0.0.1', 22, '127.0.0.1'],
      ['::1', 22, '::1'],
    ),
  ).toEqual([])
})

it('an SSH session to a local address missing from the inventory is assumed to be firewalled', () => {
  expect(blocked(['203.0.113.9', 22, '192.0.2.1'])).toHaveLength(1)
})
