// Reloading firewalld can flush iptables. Pods then reach nothing outside the cluster until flannel notices,
// which takes up to a minute and can't be configured.
import { DroverError } from '@drover/protocol'
import { parseFlannelPodCidrs } from '../core/k3s/flannel.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { FLANNEL_SUBNET_ENV } from '../host/read/flannel.ts'
import { type NatChain, readNatChain } from '../host/read/nat-chain.ts'

const CHAIN = 'FLANNEL-POSTRTG'
const JUMP_RULE = `-A POSTROUTING -m comment --comment "flanneld masq" -j ${CHAIN}`
/** Uninstalling or killing k3s deletes this bridge, and then flannel's rules. */
const POD_BRIDGE = absolutePath('/sys/class/net/cni0')

/** The last complete copy of flannel's chain, by address family. Flannel accepts an exact copy as its own. */
const LAST_SEEN = new WeakMap<HostReader, Map<4 | 6, NatChain>>()

/** Returns the address families of flannel's pods, if this host has pods and firewalld. */
export const podFamiliesUnderFirewalld = async ({ files, tools }: HostReader): Promise<readonly (4 | 6)[]> =>
  (await files.has(POD_BRIDGE)) && (await tools.which('firewall-cmd')) !== null
    ? parseFlannelPodCidrs((await files.text(FLANNEL_SUBNET_ENV)) ?? '').map(({ family }) => family)
    : []

/** Returns flannel's masquerading chains that have been deleted since an earlier call. */
export const findMissingMasquerading = async (host: HostReader): Promise<readonly NatChain[]> => {
  const families = await podFamiliesUnderFirewalld(host)
  if (families.length === 0) {
    LAST_SEEN.delete(host)
    return []
  }
  const seen = LAST_SEEN.getOrInsertComputed(host, () => new Map())
  const missing: NatChain[] = []
  for (const family of families) {
    const before = seen.get(family)
    const now = await readNatChain(host, family, CHAIN)
    if (now?.rules.includes('MASQUERADE') === true) seen.set(family, now)
    else if (now?.rules === '' && before !== undefined) missing.push(before)
  }
  return missing
}

/** Recreates the chains. If flannel was faster, creating the chain fails and nothing is added twice. */
export const restoreMasquerading = async (host: HostWriter, chains: readonly NatChain[]): Promise<void> => {
  for (const { tool, rules } of chains) {
    const input = `*nat\n${rules.trimEnd()}\n${JUMP_RULE}\nCOMMIT\n`
    const { code, stderr } = await host.tools.change(`${tool}-restore`, ['--noflush'], input)
    if (code !== 0) throw new DroverError('step.tool', `${tool}-restore failed`, { evidence: stderr })
  }
}
