import type { DistroFirewall } from '@drover/protocol'
import type { FirewallFrontEnd } from '../front-end.ts'
import { firewalld } from './firewalld.ts'
import { ufw } from './ufw.ts'

/** The firewalls that Drover's rules can coexist with. */
export const FIREWALL_FRONT_ENDS: Readonly<Record<DistroFirewall, FirewallFrontEnd>> = { ufw, firewalld }
