import type { KubeObject } from '../api/kube-object.ts'
import type { ApiTarget } from '../api/resources.ts'
import { apiTarget, type ServerState } from './state.ts'

const NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

const CONFIG_MAPS: readonly (readonly [namespace: string, name: string])[] = [
  ...NAMESPACES.map((namespace): readonly [string, string] => [namespace, 'kube-root-ca.crt']),
  ['kube-system', 'cluster-dns'],
  ['kube-system', 'extension-apiserver-authentication'],
  ['kube-system', 'kube-apiserver-legacy-service-account-token-tracking'],
]

/** Creates the namespaces and ConfigMaps that every cluster has, if they are missing. */
export async function seedObjects(state: ServerState): Promise<void> {
  const make = (target: ApiTarget, object: KubeObject) =>
    state.objects.change(target, (old) => (old === undefined ? object : undefined))
  for (const name of NAMESPACES) {
    const metadata = { name, labels: { 'kubernetes.io/metadata.name': name } }
    await make(apiTarget('namespaces', name), {
      metadata,
      spec: { finalizers: ['kubernetes'] },
      status: { phase: 'Active' },
    })
  }
  for (const [namespace, name] of CONFIG_MAPS) {
    await make(apiTarget('configmaps', name, namespace), { metadata: { name, namespace }, data: {} })
  }
  const service = {
    metadata: { name: 'kubernetes', namespace: 'default' },
    spec: { clusterIP: '10.43.0.1', type: 'ClusterIP' },
  }
  await make(apiTarget('services', 'kubernetes', 'default'), service)
}
