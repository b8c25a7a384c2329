/** The files, units and nftables table that Drover's firewall uses on a host. */
export const FIREWALL_LAYOUT = {
  table: 'inet drover',
  /** Has every file that nft reads, because SELinux keeps nft out of Drover's folders in /run and /var/lib. */
  folder: '/etc/drover/firewall',
  active: '/etc/drover/firewall/active.json',
  /** This file records which firewall (ufw or firewalld) Drover has disabled. */
  replaced: '/etc/drover/firewall/replaced',
  unit: 'drover-firewall',
  unitFile: '/etc/systemd/system/drover-firewall.service',
  revert: '/etc/drover/firewall/revert.json',
  transaction: '/etc/drover/firewall/transaction.json',
  revertTimer: 'drover-firewall-revert.timer',
} as const

/**
 * The distribution firewalls that Drover can coexist with. Drover opens the same ports in them as in its own
 * rules.
 */
export const DISTRO_FIREWALLS = ['ufw', 'firewalld'] as const
export type DistroFirewall = (typeof DISTRO_FIREWALLS)[number]

/**
 * The fact `inCharge` of a host whose only other firewall is iptables rules that are loaded at boot, in which
 * the Drover agent can open ports. It isn't a value of `frontEnd`, because released coordinators would reject
 * that. So this text is part of the wire format.
 */
export const SAVED_IPTABLES = 'iptables: the rules that are loaded at boot reject other traffic'
