import type { FirewallFrontEnd } from '../front-end.ts'
import { firewalld } from './firewalld.ts'
import { iptables } from './iptables.ts'
import { ufw } from './ufw.ts'

/** The firewalls that Drover's rules can coexist with. */
export const FIREWALL_FRONT_ENDS = { ufw, firewalld, iptables } as const satisfies Record<
  FirewallFrontEnd['name'],
  FirewallFrontEnd
>
