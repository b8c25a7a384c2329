import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { k3sOptionsFor } from './options.ts'

/** Server options that k3s agents fetch from a server, only at startup. */
const INHERITED_OPTIONS = [
  'disable-cloud-controller',
  'disable-kube-proxy',
  'disable-network-policy',
  'egress-selector-mode',
  'embedded-registry',
  'flannel-backend',
  'flannel-external-ip',
  'flannel-ipv6-masq',
  'service-node-port-range',
  'supervisor-metrics',
  'system-default-registry',
] as const

/** True if both specs have the same inherited options, so agents don't need a restart. */
export const haveSameInheritedOptions = (one: ClusterSpec, other: ClusterSpec): boolean => {
  const hosts = Object.keys({ ...one.nodes, ...other.nodes }).filter(
    (host) => (one.nodes?.[host]?.options ?? other.nodes?.[host]?.options) !== undefined,
  )
  // An agent asks any server, so the options of a single server count too.
  return [undefined, ...hosts].every((host) => {
    const [a, b] = [k3sOptionsFor(one, 'server', host), k3sOptionsFor(other, 'server', host)]
    return INHERITED_OPTIONS.every((name) => JSON.stringify(a[name]) === JSON.stringify(b[name]))
  })
}
