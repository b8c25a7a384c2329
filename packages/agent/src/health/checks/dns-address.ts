import { kubeletArgOf } from '@drover/protocol/systems'
import { absolutePath } from '../../host/path.ts'
import type { K3sContext } from '../check.ts'
import { AGENT_FOLDER } from '../kube-api.ts'

/** k3s writes the cluster's DNS address and domain here, also on an agent, and copies the user's files here. */
const DROP_INS = `${AGENT_FOLDER}/etc/kubelet.conf.d`
/** k3s's copy of the kubelet's `config-dir`. */
const COPIED_FOLDER = '20-cli-config-dir'

export type DnsQuery = { readonly server: string; readonly name: string }

/** Returns the texts of the kubelet's drop-ins, in the order in which it applies them. */
const readDropIns = async (
  { files }: Pick<K3sContext['host'], 'files'>,
  folder: string,
): Promise<readonly string[]> => {
  const texts: string[] = []
  for (const name of ((await files.list(absolutePath(folder))) ?? []).toSorted()) {
    if (name.endsWith('.conf')) texts.push((await files.text(absolutePath(`${folder}/${name}`))) ?? '')
    else if (name === COPIED_FOLDER) texts.push(...(await readDropIns({ files }, `${folder}/${name}`)))
  }
  return texts
}

/** Returns the lookup that a pod on this host would make, or null if the kubelet gives pods no DNS address. */
export const readDnsQuery = async ({ host, settings }: K3sContext): Promise<DnsQuery | null> => {
  const text = (await readDropIns(host, DROP_INS)).join('\n').replaceAll(/#.*/g, '')
  const effective = (flag: string, field: RegExp): string | undefined =>
    kubeletArgOf(settings['kubelet-arg'], flag)?.split(',')[0] ?? [...text.matchAll(field)].at(-1)?.[1]
  const server = effective('cluster-dns', /\bclusterDNS"?:[\s["'-]*([\da-fA-F]*[:.][\da-fA-F:.]+)?/g) ?? ''
  const domain = effective('cluster-domain', /\bclusterDomain"?: *["']?([\w.-]+)/g) ?? 'cluster.local'
  return server === '' ? null : { server, name: `kubernetes.default.svc.${domain}` }
}

/**
 * True if the address belongs to a cache on this host, such as NodeLocal DNSCache, which may take over the
 * Service's own. In IPVS mode, kube-proxy puts every Service's address on kube-ipvs0.
 */
export const isLocalCache = async ({ host }: K3sContext, { server }: DnsQuery): Promise<boolean> => {
  if (server.startsWith('169.254.')) return true
  const { stdout } = await host.tools.read('ip', ['-o', 'address', 'show', 'to', server])
  return stdout.split('\n').some((line) => /^\d+: (?!kube-ipvs0 )/.test(line))
}
