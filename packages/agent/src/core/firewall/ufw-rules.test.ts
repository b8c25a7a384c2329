import { expect, it } from 'vitest'
import { parseUfwRules, ufwArguments, ufwRulesOf } from './ufw-rules.ts'

const commands = (...given: Parameters<typeof ufwRulesOf>): readonly string[] =>
  ufwRulesOf(...given).map((rule) => ufwArguments('add', rule).join(' '))

it('splits a long port list across several ufw rules', () => {
  expect(commands({ kind: 'udp', from: '::/0', ports: [1, 2, 3, 4, 5, 6, '7-9', 11] })).toEqual([
    'allow proto udp from ::/0 to ::/0 port 1,2,3,4,5,6,7:9 comment drover',
    'allow proto udp from ::/0 to ::/0 port 11 comment drover',
  ])
})

it('the ufw rules for pods allow traffic to the host and forwarding in both directions', () => {
  expect(commands({ kind: 'pods', from: '10.42.0.0/15' })).toEqual([
    'allow from 10.42.0.0/15 to 0.0.0.0/0 comment drover',
    'route allow from 10.42.0.0/15 to 0.0.0.0/0 comment drover',
    'route allow from 0.0.0.0/0 to 10.42.0.0/15 comment drover',
  ])
  expect(ufwArguments('delete', 'route:allow any any 0.0.0.0/0 any 10.42.0.0/15 in').slice(0, 3)).toEqual([
    'route',
    'delete',
    'allow',
  ])
})

it("parseUfwRules separates Drover's rules from an administrator's allow, limit or deny rules", () => {
  const text = `*filter
### tuple ### limit tcp 22 0.0.0.0/0 any 10.0.0.2 in comment=6d696e65
-A ufw-user-input -p tcp --dport 22 -s 10.0.0.2 -j ufw-user-limit-accept

### tuple ### route:allow any any 0.0.0.0/0 any 10.42.0.0/15 in comment=64726f766572
### tuple ### deny tcp 80 0.0.0.0/0 any 0.0.0.0/0 in
`
  expect(parseUfwRules(text)).toEqual({
    ours: ['route:allow any any 0.0.0.0/0 any 10.42.0.0/15 in'],
    taken: ['allow tcp 22 0.0.0.0/0 any 10.0.0.2 in', 'allow tcp 80 0.0.0.0/0 any 0.0.0.0/0 in'],
  })
})
