import type { FirewallFact, HostResponse } from '@drover/protocol'

/** Converts the firewall state that a host reported to its API response. */
export const firewallView = (fact: FirewallFact): NonNullable<HostResponse['firewall']> => ({
  state: stateOf(fact),
  rules: (fact.staged ?? fact.active)?.rules ?? null,
  inCharge: fact.inCharge,
  unread: fact.unread?.why ?? null,
  repairs: fact.repairs,
})

const stateOf = ({
  active,
  staged,
  unread,
}: FirewallFact): NonNullable<HostResponse['firewall']>['state'] => {
  if (unread !== null) return 'unknown'
  if (staged !== null) return 'on trial'
  return active === null ? 'none' : 'on'
}
