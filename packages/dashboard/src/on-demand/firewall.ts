import type { Ruleset } from '@drover/protocol'
import { cidrContains, parseCidr, rulesetAllows } from '@drover/protocol/firewall'

type Source = Ruleset['admit'][number]['from']

export type Reachability = {
  readonly port: number
  readonly proto: 'tcp' | 'udp'
  /** The sources that the port is open to. */
  readonly sources: readonly Source[]
  /** The first of them that the address belongs to. */
  readonly source: Source | undefined
  readonly adminNetwork: string | undefined
}

/** Tries an address and a port (`6443`, `8472/udp`) on the rules. Returns null if either isn't valid yet. */
export const checkReachability = (ruleset: Ruleset, from: string, portInput: string): Reachability | null => {
  const [, digits, kind] = /^(\d{1,5})(?:\/(tcp|udp))?$/.exec(portInput) ?? []
  const port = Number(digits)
  const proto = kind === 'udp' ? 'udp' : 'tcp'
  const isAddress = parseCidr(`${from}/${from.includes(':') ? '128' : '32'}`) !== null
  if (!isAddress || !(port >= 1 && port <= 65_535)) return null
  const allows = (rule: Ruleset['admit'][number]): boolean =>
    rulesetAllows({ ...ruleset, admit: [rule] }, { from, proto, port })
  const opening = ruleset.admit.filter((rule) => allows({ ...rule, from: 'anyone' }))
  const adminNetwork = ruleset.admins.find((text) => {
    const cidr = parseCidr(text)
    return cidr !== null && cidrContains(cidr, from)
  })
  const sources = [...new Set(opening.map((rule) => rule.from))]
  return { port, proto, sources, source: opening.find(allows)?.from, adminNetwork }
}
