import { expect, it } from 'vitest'
import {
  iptablesDeletions,
  iptablesInsertions,
  iptablesRulesOf,
  parseOwnIptablesRules,
  rejectsByDefault,
  withIptablesRules,
  withoutIptablesRules,
} from './iptables-rules.ts'

const SSH = '-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT'
const REJECTS = ['INPUT', 'FORWARD'].map(
  (chain) => `-A ${chain} -j REJECT --reject-with icmp-host-prohibited`,
)
const fileOf = (...rules: readonly string[]): string =>
  ['*nat', 'COMMIT', '*filter', ...rules, 'COMMIT', '*raw', 'COMMIT', ''].join('\n')
const [FROM_PODS = '', FORWARDED = ''] = iptablesRulesOf({ kind: 'pods', from: '10.42.0.0/16' })

it('writes rules as iptables-save prints them', () => {
  const rules = [
    ...iptablesRulesOf({ kind: 'tcp', from: '0.0.0.0/0', ports: ['80-81'] }),
    ...iptablesRulesOf({ kind: 'udp', from: '2001:db8::1', ports: [8472] }),
    ...iptablesRulesOf({ kind: 'protocol', from: '10.0.0.11', protocol: 112 }),
  ]
  expect(rules).toEqual([
    '-A INPUT -p tcp -m tcp --dport 80:81 -m comment --comment drover -j ACCEPT',
    '-A INPUT -s 2001:db8::1/128 -p udp -m udp --dport 8472 -m comment --comment drover -j ACCEPT',
    '-A INPUT -s 10.0.0.11/32 -m comment --comment drover -j ACCEPT',
  ])
})

it.each([
  [fileOf(SSH, ...REJECTS), true],
  [fileOf(':INPUT DROP [0:0]'), true],
  [fileOf('[3:180] -A FORWARD -m comment --comment "the rest" -j DROP'), true],
  [fileOf(':FORWARD DROP [0:0]', '-A INPUT -s 192.0.2.1/32 -j DROP'), false],
  [fileOf(':INPUT DROP [0:0]', '-A INPUT -j ufw-before-input'), false],
  ['', false],
])('the file %j rejects by default: %s', (text, expected) => expect(rejectsByDefault(text)).toBe(expected))

it('adds each rule once, just ahead of its reject, and removes it without a trace', () => {
  const [input = '', forward = ''] = REJECTS
  const before = fileOf(SSH, ...REJECTS)
  const rules = [FROM_PODS, FORWARDED]
  const after = withIptablesRules(withIptablesRules(before, rules), rules)
  expect(after).toBe(fileOf(SSH, FROM_PODS, input, FORWARDED, forward))
  expect(parseOwnIptablesRules(after)).toEqual(rules)
  expect(withoutIptablesRules(after, rules)).toBe(before)
})

it('appends to the filter table if only a policy drops, and leaves a file without that table alone', () => {
  expect(withIptablesRules(fileOf(SSH), [FROM_PODS])).toBe(fileOf(SSH, FROM_PODS))
  expect(withIptablesRules('*nat\nCOMMIT\n', [FROM_PODS])).toBe('*nat\nCOMMIT\n')
})

it("inserts into the kernel behind k3s's and the admin's rules, and deletes only what is there", () => {
  const listed = ['-P INPUT ACCEPT', '-A INPUT -j KUBE-ROUTER-INPUT', SSH, REJECTS[0]].join('\n')
  expect(iptablesInsertions(listed, [FROM_PODS, FORWARDED, SSH])).toEqual([
    FROM_PODS.replace('-A INPUT', '-I INPUT 3'),
    FORWARDED,
  ])
  expect(iptablesDeletions(`${listed}\n${FORWARDED}`, [FROM_PODS, FORWARDED])).toEqual([
    FORWARDED.replace('-A', '-D'),
  ])
})
