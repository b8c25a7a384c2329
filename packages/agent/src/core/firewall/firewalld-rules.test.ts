import { expect, it } from 'vitest'
import { firewalldRulesOf, parseFirewalldPolicy } from './firewalld-rules.ts'

it('parses a policy file back into the rich rules that were given to firewalld', () => {
  const xml = `<?xml version="1.0" encoding="utf-8"?>
<policy priority="100" target="CONTINUE">
  <rule family="ipv6">
    <source address="fd00::11"/>
    <port port="2379-2380" protocol="tcp"/>
    <accept/>
  </rule>
  <rule family="ipv4">
    <source address="10.0.0.11"/>
    <protocol value="112"/>
    <accept/>
  </rule>
  <ingress-zone name="ANY"/>
</policy>`
  expect(parseFirewalldPolicy('drover', xml)).toEqual([
    ...firewalldRulesOf({ kind: 'tcp', from: 'fd00::11', ports: ['2379-2380'] }),
    ...firewalldRulesOf({ kind: 'protocol', protocol: 112, from: '10.0.0.11' }),
  ])
})

it('uses a separate firewalld policy for forwarded pod traffic', () => {
  expect(firewalldRulesOf({ kind: 'pods', from: '10.42.0.0/15' })).toEqual([
    'drover rule family="ipv4" source address="10.42.0.0/15" accept',
    'drover-pods rule family="ipv4" source address="10.42.0.0/15" accept',
    'drover-pods rule family="ipv4" destination address="10.42.0.0/15" accept',
  ])
})
