import { describe, expect, it } from 'vitest'
import { isNoopNftTable, hasK3sRules, withoutK3sRules } from './netfilter-rules.ts'

describe('k3s iptables rules', () => {
  const saved =
    '# made by kube-\n*nat\n:KUBE-SERVICES - [0:0]\n:MINE - [0:0]\n-A MINE -j ACCEPT\n-A POSTROUTING -m comment --comment "flanneld masq" -j FLANNEL-POSTRTG\n-A PREROUTING -j CNI-HOSTPORT-DNAT\nCOMMIT\n'

  it("removes k3s's rules and keeps all others", () => {
    expect(hasK3sRules(saved)).toBe(true)
    expect(withoutK3sRules(saved)).toBe('# made by kube-\n*nat\n:MINE - [0:0]\n-A MINE -j ACCEPT\nCOMMIT\n')
    expect(hasK3sRules(withoutK3sRules(saved))).toBe(false)
  })

  it("removes Cilium's and Calico's rules, and keeps one that only mentions them", () => {
    const own = ':CALIFORNIA - [0:0]\n-A INPUT -m comment --comment "for CILIUM_X and cali-x" -j ACCEPT'
    const theirs = [
      ':OLD_CILIUM_INPUT - [0:0]',
      '-A CILIUM_INPUT -j ACCEPT',
      '-A INPUT -m comment --comment "cilium-feeder: CILIUM_INPUT" -j CILIUM_INPUT',
      ':cali-INPUT - [0:0]',
      '-A FORWARD -m comment --comment "cali:S93hcgKJrXEqnTfs" -j ACCEPT',
    ]
    expect(withoutK3sRules([own, ...theirs].join('\n'))).toBe(own)
  })
})

describe('isNoopNftTable', () => {
  const idle =
    'table ip nat {\n\tchain PREROUTING {\n\t\ttype nat hook prerouting priority dstnat; policy accept;\n\t}\n}\n'

  it('an nftables table counts as having no effect when all its chains are empty and accept', () => {
    expect(isNoopNftTable(idle)).toBe(true)
    expect(isNoopNftTable(`# Warning: managed by iptables-nft\n${idle}`)).toBe(true)
  })

  it.each([
    ['rule', idle.replace('accept;\n', 'accept;\n\t\tip saddr 10.0.0.1 drop\n')],
    ['closed chain', idle.replace('policy accept', 'policy drop')],
    ['set', idle.replace('table ip nat {', 'table ip nat {\n\tset mine {\n\t\ttype ipv4_addr\n\t}')],
    ['no listing', ''],
  ])('isNoopNftTable returns false for an nftables table with: %s', (_name, listed) =>
    expect(isNoopNftTable(listed)).toBe(false),
  )
})
