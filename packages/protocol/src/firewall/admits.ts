import { canonicalAddress } from '../net/merge-cidrs.ts'
import type { FirewallSource, Ruleset } from './ruleset.ts'
import { isInAny } from '../net/cidr.ts'
import { includesPort } from './ports.ts'

/** A new connection arriving on an interface that the firewall filters. */
type InboundConnection = {
  readonly from: string
  readonly proto: 'tcp' | 'udp'
  readonly port: number
}

const matchesSource = (ruleset: Ruleset, source: FirewallSource, ip: string): boolean => {
  const address = canonicalAddress(ip)
  const isListed = (list: readonly string[]): boolean => list.some((one) => canonicalAddress(one) === address)
  switch (source) {
    case 'anyone':
      return true
    case 'admins':
      return isInAny(ruleset.admins, address)
    case 'nodes':
      return isListed(ruleset.nodes)
    case 'servers':
      return isListed(ruleset.servers)
  }
}

/** Evaluates whether a ruleset allows a new connection. This is used to check rules before they are applied. */
export const rulesetAllows = (ruleset: Ruleset, { from, proto, port }: InboundConnection): boolean =>
  ruleset.admit.some(
    (one) => one.proto === proto && includesPort(one.ports, port) && matchesSource(ruleset, one.from, from),
  )
