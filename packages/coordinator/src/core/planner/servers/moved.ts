import { type HostId, type HostView, nodeIpIn, type PlanInput } from '@drover/protocol'

const isMember = ({ own, heard }: HostView): boolean =>
  own.k3s?.datastore === 'etcd' || (heard.listed ?? 'none') !== 'none'

/**
 * The address at which etcd knows a server, or its data does, while another one is settled for it; null for
 * every other host.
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
