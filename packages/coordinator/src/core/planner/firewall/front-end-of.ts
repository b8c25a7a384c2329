import { type DistroFirewall, type FirewallFact, SAVED_IPTABLES } from '@drover/protocol'

/** Returns the host's own firewall if the Drover agent can open ports in it. */
export const frontEndOf = ({
  frontEnd,
  inCharge,
}: Pick<FirewallFact, 'frontEnd' | 'inCharge'>): DistroFirewall | 'iptables' | undefined =>
  frontEnd ?? (inCharge === SAVED_IPTABLES ? 'iptables' : undefined)
