import { type PortMapping, parsePortMapping } from '../core/k3s/port-mappings.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath, joinPath } from '../host/path.ts'
import { readNatChain } from '../host/read/nat-chain.ts'
import { runUnconfined } from '../host/transient-units.ts'
import { K3S_BIN_FOLDER, K3S_TOOLS_FOLDER, TOOL_FOLDERS } from '../host/tools.ts'

const CNI_RESULTS_DIR = absolutePath('/var/lib/cni/results')

/** Cached because a pod's CNI result file never changes, and is checked every few seconds. */
const MAPPING_CACHE = new WeakMap<HostReader, ReadonlyMap<string, PortMapping | null>>()

const readMappings = async (host: HostReader): Promise<readonly PortMapping[]> => {
  const before = MAPPING_CACHE.get(host)
  const now = new Map<string, PortMapping | null>()
  for (const name of (await host.files.list(CNI_RESULTS_DIR)) ?? []) {
    const cached = before?.get(name)
    const text = cached === undefined ? await host.files.text(joinPath(CNI_RESULTS_DIR, name)) : null
    if (cached !== undefined) now.set(name, cached)
    else if (text?.trimEnd().endsWith('}') === true)
      now.set(
        name,
        parsePortMapping(text, (coded) => Buffer.from(coded, 'base64').toString()),
      )
  }
  MAPPING_CACHE.set(host, now)
  return [...now.values()].filter((one) => one !== null)
}

/**
 * Finds running pods whose hostPort rules are missing. Nothing else recreates those rules after iptables is
 * flushed.
 */
export const findMissingHostPorts = async (host: HostReader): Promise<readonly PortMapping[]> => {
  const all = await readMappings(host)
  const unmapped: PortMapping[] = []
  for (const [family, pods] of Map.groupBy(all, (one) => one.family)) {
    const chain = await readNatChain(host, family, 'CNI-HOSTPORT-DNAT')
    for (const pod of pods)
      if (chain?.rules.includes(pod.id) === false && (await host.files.has(absolutePath(pod.netns))))
        unmapped.push(pod)
  }
  return unmapped
}

/** Runs the portmap CNI plugin again to recreate the pods' hostPort rules, without restarting the pods. */
export const restoreHostPorts = async (host: HostWriter, pods: readonly PortMapping[]): Promise<void> => {
  const found = { CNI_PATH: K3S_BIN_FOLDER, PATH: [...TOOL_FOLDERS, K3S_TOOLS_FOLDER].join(':') }
  for (const { env, stdin } of pods)
    await runUnconfined(host, [`${K3S_BIN_FOLDER}/portmap`], { env: { ...env, ...found }, stdin })
}
