import { describe, expect, it } from 'vitest'
import { doesNothing, hasOwnRules, withoutOwnRules } from './packet-rules.ts'

describe('k3s iptables rules', () => {
  const saved =
    '# made by kube-\n*nat\n:KUBE-SERVICES - [0:0]\n:MINE - [0:0]\n-A MINE -j ACCEPT\n-A POSTROUTING -m comment --comment "flanneld masq" -j FLANNEL-POSTRTG\n-A PREROUTING -j CNI-HOSTPORT-DNAT\nCOMMIT\n'

  it("removes k3s's rules and keeps all others", () => {
    expect(hasOwnRules(saved)).toBe(true)
    expect(withoutOwnRules(saved)).toBe('# made by kube-\n*nat\n:MINE - [0:0]\n-A MINE -j ACCEPT\nCOMMIT\n')
    expect(hasOwnRules(withoutOwnRules(saved))).toBe(false)
  })
})

describe('isNoopNftTable', () => {
  const idle =
    'table ip nat {\n\tchain PREROUTING {\n\t\ttype nat hook prerouting priority dstnat; policy accept;\n\t}\n}\n'

  it('is true when all chains are empty and have an accept policy', () => {
    expect(doesNothing(idle)).toBe(true)
    expect(doesNothing(`# Warning: managed by iptables-nft\n${idle}`)).toBe(true)
  })

  it.each([
    ['rule', idle.replace('accept;\n', 'accept;\n\t\tip saddr 10.0.0.1 drop\n')],
    ['closed chain', idle.replace('policy accept', 'policy drop')],
    ['set', idle.replace('table ip nat {', 'table ip nat {\n\tset mine {\n\t\ttype ipv4_addr\n\t}')],
    ['no listing', ''],
  ])('is false for a table with a %s', (_name, listed) => expect(doesNothing(listed)).toBe(false))
})
