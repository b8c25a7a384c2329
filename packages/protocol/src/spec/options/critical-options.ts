import type { K3sConfig } from '../../k3s/config.ts'
import { itemsOf } from './option-names.ts'

/**
 * The options that k3s compares when a server joins (its `CriticalControlArgs`), with their defaults. Of
 * `disable`, it compares only whether `servicelb` is listed.
 */
const DEFAULTS: Readonly<Record<string, string>> = {
  'cluster-cidr': '',
  'cluster-dns': '',
  'cluster-domain': 'cluster.local',
  disable: '',
  'disable-cloud-controller': 'false',
  'disable-helm-controller': 'false',
  'disable-network-policy': 'false',
  'egress-selector-mode': 'agent',
  'embedded-registry': 'false',
  'flannel-backend': 'vxlan',
  'flannel-external-ip': 'false',
  'flannel-ipv6-masq': 'false',
  'secrets-encryption': 'false',
  'secrets-encryption-provider': 'aescbc',
  'service-cidr': '',
  'supervisor-metrics': 'false',
}

export const CRITICAL_OPTIONS: readonly string[] = Object.keys(DEFAULTS)

/** Returns the value of a critical option in the form in which k3s compares it. Empty if it isn't set. */
export const criticalValueOf = (config: K3sConfig, option: string): string => {
  const words = itemsOf(config[option]).flatMap((item) => item.split(',').map((word) => word.trim()))
  if (option === 'disable') return words.includes('servicelb') ? 'servicelb' : ''
  return words.length === 0 ? (DEFAULTS[option] ?? '') : words.join(',')
}
