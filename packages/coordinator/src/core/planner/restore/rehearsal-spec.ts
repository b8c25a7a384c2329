import type { ClusterSpec, K3sConfig } from '@drover/protocol'

/** With these options, k3s itself would write to a bucket or join a VPN. */
const CALLS_OUTSIDE = /^(?:etcd-s3|vpn-auth)/

const localOptionsOf = (options: K3sConfig = {}): K3sConfig =>
  Object.fromEntries(Object.entries(options).filter(([name]) => !CALLS_OUTSIDE.test(name)))

/**
 * Returns the spec of a copy that runs beside the real cluster. It has none of that cluster's addresses, and
 * no pod starts, because its scheduler is off. The add-ons' objects come from the snapshot.
 */
export const rehearsalSpecOf = (spec: ClusterSpec): ClusterSpec => {
  const {
    vip: _vip,
    apiEndpoint: _endpoint,
    addons: _addons,
    firewall: _firewall,
    workloadFailover: _failover,
    ...rest
  } = spec
  const { joinUrl: _joinUrl, ...network } = spec.network
  const options = { ...localOptionsOf(spec.options), 'disable-scheduler': true }
  return { ...rest, network, options, serverOptions: localOptionsOf(spec.serverOptions) }
}
