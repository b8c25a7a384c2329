import type { ExistingK3s } from '@drover/protocol'
import { parseNodeSettings } from '../../../packages/agent/src/core/k3s/settings/node-settings.ts'
import { commaListOf, CORPUS_K3S_VERSION, type CorpusHost, listOf, namedFilesOf } from './corpus.ts'

export const CORPUS_K3S_SHA256 = 'a'.repeat(64)

export const nodeNameOf = ({ name, settings }: CorpusHost): string => String(settings['node-name'] ?? name)

/** The annotation `k3s.io/node-args`, in which k3s splits each flag of its config file at the first `=`. */
const nodeArgsOf = ({ role, settings }: CorpusHost): readonly string[] => [
  role,
  ...Object.entries(settings).flatMap(([flag, value]) => listOf(value).flatMap((one) => [`--${flag}`, one])),
]

/** What the Drover agent reports about a k3s with these settings, read from its Node by the agent's own code. */
export const existingK3sOf = (host: CorpusHost, all: readonly CorpusHost[]): ExistingK3s => {
  const node = {
    metadata: {
      name: nodeNameOf(host),
      annotations: { 'k3s.io/node-args': JSON.stringify(nodeArgsOf(host)) },
    },
    spec: { podCIDRs: commaListOf(all[0]?.settings['cluster-cidr']) },
    status: {
      addresses: host.nodeIps.map((address) => ({ type: 'InternalIP', address })),
      nodeInfo: { kubeletVersion: CORPUS_K3S_VERSION },
    },
  }
  const read = parseNodeSettings(JSON.stringify(node))
  if (read === null) throw new Error(`the Node of ${host.name} is unreadable`)
  const embedded = host.settings['cluster-init'] === true ? 'etcd' : 'sqlite'
  const datastore = host.settings['datastore-endpoint'] === undefined ? embedded : 'external'
  return {
    ...read,
    role: host.role,
    sha256: CORPUS_K3S_SHA256,
    ca: 'c'.repeat(64),
    managers: [],
    files: namedFilesOf(host).map(({ path, content }) => ({ path, content, option: 'config' })),
    ...(host.role === 'server' ? { datastore, nodes: all.map(nodeNameOf) } : {}),
  }
}
