import type { FirewallAllowance } from './allowances.ts'

/**
 * Drover's firewalld policies with their egress zones: HOST for traffic to the host, and ANY for forwarded
 * traffic.
 */
export const FIREWALLD_POLICIES = { drover: 'HOST', 'drover-pods': 'ANY' } as const
export type FirewalldPolicy = keyof typeof FIREWALLD_POLICIES

const accept = (policy: FirewalldPolicy, address: string, conditions: readonly string[]): string =>
  `${policy} rule family="ipv${address.includes(':') ? '6' : '4'}" ${conditions.join(' ')} accept`

/** Returns the firewalld rich rules that allow the given traffic, each prefixed with its policy name. */
export const firewalldRulesOf = (allowance: FirewallAllowance): readonly string[] => {
  const { from } = allowance
  const source = `source address="${from}"`
  if (allowance.kind === 'protocol')
    return [accept('drover', from, [source, `protocol value="${String(allowance.protocol)}"`])]
  if (allowance.kind === 'pods')
    return [
      accept('drover', from, [source]),
      accept('drover-pods', from, [source]),
      accept('drover-pods', from, [`destination address="${from}"`]),
    ]
  return allowance.ports.map((port) =>
    accept('drover', from, [source, `port port="${String(port)}" protocol="${allowance.kind}"`]),
  )
}

/** Parses a firewalld policy XML file into rich rules, each prefixed with the policy name. */
export const parseFirewalldPolicy = (policy: FirewalldPolicy, xml: string): readonly string[] =>
  [...xml.matchAll(/<(rule[^]*?)<\/rule>/g)].map(([, rule = '']) => {
    const words = rule
      .replaceAll(/\/?>|</g, ' ')
      .trim()
      .split(/\s+/)
    return [policy, ...words].join(' ')
  })
