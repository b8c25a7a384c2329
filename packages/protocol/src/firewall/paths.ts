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
