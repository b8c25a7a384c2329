import type { Pass } from './passes.ts'

/**
 * Drover's firewalld policies with their egress zones: HOST for traffic to the host, and ANY for forwarded
 * traffic.
 */
export const POLICIES = { drover: 'HOST', 'drover-pods': 'ANY' } as const
export type Policy = keyof typeof POLICIES

const accept = (policy: Policy, address: string, conditions: readonly string[]): string =>
  `${policy} rule family="ipv${address.includes(':') ? '6' : '4'}" ${conditions.join(' ')} accept`

/** Returns the firewalld rich rules for an allowance, each prefixed with its policy name. */
export const firewalldRulesOf = (pass: Pass): readonly string[] => {
  const { from } = pass
  const source = `source address="${from}"`
  if (pass.kind === 'vrrp') return [accept('drover', from, [source, 'protocol value="112"'])]
  if (pass.kind === 'pods')
    return [
      accept('drover', from, [source]),
      accept('drover-pods', from, [source]),
      accept('drover-pods', from, [`destination address="${from}"`]),
    ]
  return pass.ports.map((port) =>
    accept('drover', from, [source, `port port="${String(port)}" protocol="${pass.kind}"`]),
  )
}

/** Parses a firewalld policy XML file into rich rules, each prefixed with the policy name. */
export const parsePolicy = (policy: Policy, xml: string): readonly string[] =>
  [...xml.matchAll(/<(rule[^]*?)<\/rule>/g)].map(([, rule = '']) => {
    const words = rule
      .replaceAll(/\/?>|</g, ' ')
      .trim()
      .split(/\s+/)
    return [policy, ...words].join(' ')
  })
