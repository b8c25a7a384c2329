import {
  CALICO_FOLDER,
  CALICO_ROUTE_FLUSHES,
  CILIUM_BPF_LINKS,
  isCniLink,
} from '../../core/k3s/install/cni-leftovers.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { listNetworkLinks } from '../k3s/k3s-leftovers.ts'
import { removeCniPacketRules } from './packet-rules.ts'

/**
 * Takes Cilium and Calico out of the host's packet path, and returns what was removed. Their rules can cut
 * the host off once their pods are dead.
 */
export const removeCniFromNetwork = async (host: HostWriter): Promise<readonly string[]> => {
  const pins = absolutePath(CILIUM_BPF_LINKS)
  if (await host.files.has(pins)) await host.files.removeTree(pins)
  const links = (await listNetworkLinks(host)).filter(isCniLink)
  for (const name of links) await host.tools.change('ip', ['link', 'delete', name])
  if (await host.files.has(absolutePath(CALICO_FOLDER)))
    for (const args of CALICO_ROUTE_FLUSHES) await host.tools.change('ip', args)
  return [...links.map((name) => `link ${name}`), ...(await removeCniPacketRules(host))]
}
