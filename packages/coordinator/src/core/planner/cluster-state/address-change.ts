import { type HostId, type HostView, nodeIpFromConfig, type PlannerInput } from '@drover/protocol'
import { isDropInChanged } from './drift.ts'

const isMember = ({ own, external }: HostView): boolean =>
  own.k3s?.datastore === 'etcd' || (external.listed ?? 'none') !== 'none'

/**
 * Returns a server's old address if etcd or its data still uses it while the resolved config has a new one.
 * Null otherwise.
 */
export const previousEtcdAddressOf = (
  { resolved }: Pick<PlannerInput, 'resolved'>,
  host: HostView & { readonly id: HostId },
): string | null => {
  const { id, own } = host
  if (resolved.etcd === undefined || resolved.roles[id] !== 'server') return null
  // An address that was put in the drop-in by hand isn't the one that etcd knows.
  if (isDropInChanged(host)) return null
  const configuredIp = nodeIpFromConfig(own.config?.text ?? '')
  return isMember(host) && configuredIp !== resolved.node[id]?.ip ? configuredIp : null
}
