import { cidrContains, parseCidr } from '../net/cidr.ts'
import { canonicalAddress } from '../net/merge-cidrs.ts'
import { portBounds } from './ports.ts'
import type { Ruleset, FirewallSource } from './ruleset.ts'

/** A new connection arriving on an interface that the firewall filters. */
export type InboundConnection = {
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
      return ruleset.admins.map(parseCidr).some((cidr) => cidr !== null && cidrContains(cidr, address))
    case 'nodes':
      return isListed(ruleset.nodes)
    case 'servers':
      return isListed(ruleset.servers)
  }
}

/** Evaluates whether a ruleset allows a new connection. This is used to check rules before they are applied. */
export const rulesetAllows = (ruleset: Ruleset, { from, proto, port }: InboundConnection): boolean =>
  ruleset.admit.some((one) => {
    const named =
      one.proto === proto && one.ports.map(portBounds).some(([first, last]) => first <= port && port <= last)
    return named && matchesSource(ruleset, one.from, from)
  })
