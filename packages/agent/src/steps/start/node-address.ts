import { normalizeK3sFlags } from '../../core/k3s/settings/flags.ts'
import { AddressedNodeSchema, addressPatchOf } from '../../core/kubernetes/node-address.ts'
import type { HostWriter } from '../../host/host.ts'
import { readServiceFlags } from '../../host/read/k3s-settings.ts'
import { nullIfUnavailable, readObject } from '../../host/read/kube-objects.ts'

/**
 * Updates a server's Node after its address has changed, and resolves with true if that was needed. k3s's
 * cloud controller would take up to a minute, and until then k3s keeps exiting, because its network policy
 * controller finds no interface with the Node's address.
 */
export const updateNodeAddress = async (host: HostWriter): Promise<boolean> => {
  const settings = normalizeK3sFlags(await readServiceFlags(host, 'server'))
  const [name] = settings['node-name'] ?? []
  if (name === undefined) return false
  const node = await readObject(host, `/api/v1/nodes/${name}`, AddressedNodeSchema).catch(nullIfUnavailable)
  const body =
    node &&
    addressPatchOf(
      node,
      (settings['node-ip'] ?? []).flatMap((ips) => ips.split(',')),
    )
  if (body === null) return false
  await host.kube.change({ method: 'PATCH', path: `/api/v1/nodes/${name}/status`, body })
  return true
}
