import { expect, test } from 'vitest'
import { findIptablesDropAll, chainDropsAll, parseForeignChains, isUfwEnabled } from './other-firewalls.ts'

const listed = (...objects: readonly unknown[]): string => JSON.stringify({ nftables: objects })
const chain = (family: string, table: string, more: Readonly<Record<string, unknown>>): unknown => ({
  chain: { family, table, name: 'in', policy: 'accept', ...more },
})

test("lists only the input and prerouting base chains that don't belong to Drover", () => {
  const text = listed(
    chain('ip', 'filter', { hook: 'input', policy: 'drop' }),
    chain('inet', 'drover', { hook: 'prerouting' }),
    chain('ip', 'filter', { hook: 'forward', policy: 'drop' }),
    chain('bridge', 'filter', { hook: 'input' }),
    chain('inet', 'mine', {}),
  )
  expect(parseForeignChains(text)).toEqual([{ family: 'ip', table: 'filter', name: 'in', policy: 'drop' }])
  expect(parseForeignChains('no json')).toEqual([])
})

test.each([
  [[{ counter: { packets: 1 } }, { drop: null }], true],
  [[{ reject: { type: 'icmpx' } }], true],
  [[{ match: {} }, { drop: null }], false],
  [[{ xt: null }, { drop: null }], false],
  [[{ accept: null }], false],
])('for the nft rule %j, chainDropsAll returns %s', (expr, wanted) => {
  expect(chainDropsAll(listed({ rule: { expr } }))).toBe(wanted)
})

test.each([
  [':INPUT DROP [0:0]', true],
  ['-A INPUT -j REJECT --reject-with icmp-host-prohibited', true],
  ['-A INPUT -s 10.0.0.0/8 -j DROP', false],
  ['-A KUBE-FIREWALL -j DROP', false],
  [':FORWARD DROP [0:0]', false],
])('for the iptables rule %s, "drops all inbound traffic" is %s', (line, wanted) => {
  expect(findIptablesDropAll(`*filter\n${line}\nCOMMIT\n`)).toBe(wanted ? line : null)
})

test('treats ufw as enabled only when ufw.conf sets ENABLED=yes', () => {
  expect([
    isUfwEnabled('# x\nENABLED=yes\nLOGLEVEL=low'),
    isUfwEnabled('ENABLED=no'),
    isUfwEnabled('#ENABLED=yes'),
    isUfwEnabled(''),
  ]).toEqual([true, false, false, false])
})
