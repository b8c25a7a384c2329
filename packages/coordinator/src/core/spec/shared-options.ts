import type { ClusterSpec } from '@drover/protocol'
import { optionsFor } from './options.ts'

/** Server options that k3s agents fetch from a server, only at startup. */
const SHARED = [
  'disable-cloud-controller',
  'disable-kube-proxy',
  'disable-network-policy',
  'egress-selector-mode',
  'embedded-registry',
  'flannel-backend',
  'flannel-external-ip',
  'flannel-ipv6-masq',
  'supervisor-metrics',
  'system-default-registry',
] as const

/** True if both specs have the same inherited options, so agents don't need a restart. */
export const isSharedAlike = (one: ClusterSpec, other: ClusterSpec): boolean => {
  const [a, b] = [optionsFor(one, 'server'), optionsFor(other, 'server')]
  return SHARED.every((name) => JSON.stringify(a[name]) === JSON.stringify(b[name]))
}
