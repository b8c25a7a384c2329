import type { Pass } from './passes.ts'

/** Drover's policies, each with the zone that its packets go to: the host itself, or on through it. */
export const POLICIES = { drover: 'HOST', 'drover-pods': 'ANY' } as const
/** See {@link POLICIES}. */
export type Policy = keyof typeof POLICIES

const accept = (policy: Policy, address: string, conditions: readonly string[]): string =>
  `${policy} rule family="ipv${address.includes(':') ? '6' : '4'}" ${conditions.join(' ')} accept`

/** The rich rules for a pass, each after the name of its policy. */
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

/** The same of a policy's file, whose elements have the words of a rich rule. */
export const parsePolicy = (policy: Policy, xml: string): readonly string[] =>
  [...xml.matchAll(/<(rule[^]*?)<\/rule>/g)].map(([, rule = '']) => {
    const words = rule
      .replaceAll(/\/?>|</g, ' ')
      .trim()
      .split(/\s+/)
    return [policy, ...words].join(' ')
  })
