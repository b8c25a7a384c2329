/** The files, units and nftables table that Drover's firewall uses on a host. */
export const FIREWALL_LAYOUT = {
  table: 'inet drover',
  /**
   * Every file that nft reads is in this folder, because SELinux keeps nft out of Drover's folders in /run
   * and /var/lib.
   */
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
 * The value of `inCharge` on a host whose only other firewall is a set of iptables rules loaded at boot, in
 * which the Drover agent can open ports. This case isn't reported in `frontEnd`, because released
 * coordinators would reject a new value there. The exact text is therefore part of the wire format.
 */
export const SAVED_IPTABLES = 'iptables: the rules that are loaded at boot reject other traffic'
