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

/** The Deployment of each packaged component, by its name for `disable`. */
const DEPLOYMENTS = {
  coredns: 'coredns',
  'metrics-server': 'metrics-server',
  'local-storage': 'local-path-provisioner',
  traefik: 'traefik',
}

/** Creates the objects that every cluster has, if they are missing. A Deployment is available at once. */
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
  for (const [component, name] of Object.entries(DEPLOYMENTS)) {
    if (state.options.all('disable').includes(component)) continue
    await make(apiTarget('deployments', name, 'kube-system'), {
      metadata: { name, namespace: 'kube-system' },
      spec: { replicas: 1, selector: { matchLabels: { 'k8s-app': name } } },
      status: { availableReplicas: 1 },
    })
  }
  const service = {
    metadata: { name: 'kubernetes', namespace: 'default' },
    spec: { clusterIP: '10.43.0.1', type: 'ClusterIP' },
  }
  await make(apiTarget('services', 'kubernetes', 'default'), service)
}
