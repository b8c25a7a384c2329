import { type HostId, type HostView, nodeIpIn, type PlanInput } from '@drover/protocol'

const isMember = ({ own, heard }: HostView): boolean =>
  own.k3s?.datastore === 'etcd' || (heard.listed ?? 'none') !== 'none'

/**
 * Returns a server's old address if etcd or its data still uses it while the resolved config has a new one.
 * Null otherwise.
 */
export const movedFrom = (
  { settled }: Pick<PlanInput, 'settled'>,
  host: HostView & { readonly id: HostId },
): string | null => {
  const { id, own } = host
  if (settled.etcd === undefined || settled.roles[id] !== 'server') return null
  const had = nodeIpIn(own.config?.text ?? '')
  return isMember(host) && had !== settled.node[id]?.ip ? had : null
}
