/** The files, units and nftables table that Drover's firewall uses on a host. */
export const FIREWALL_LAYOUT = {
  table: 'inet drover',
  folder: '/etc/drover/firewall',
  active: '/etc/drover/firewall/active.json',
  /** This file records which firewall (ufw or firewalld) Drover has disabled. */
  replaced: '/etc/drover/firewall/replaced',
  unit: 'drover-firewall',
  unitFile: '/etc/systemd/system/drover-firewall.service',
  state: '/var/lib/drover/firewall',
  revert: '/var/lib/drover/firewall/revert.json',
  revertTimer: 'drover-firewall-revert.timer',
} as const
