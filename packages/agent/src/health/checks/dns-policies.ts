import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { K3sContext } from '../check.ts'
import { listOf, ObjectListSchema } from '../kube-objects.ts'

const IN_SYSTEM = 'namespaces/kube-system'
const CALICO_KINDS = [`${IN_SYSTEM}/networkpolicies`, 'globalnetworkpolicies']

/** The other kinds of network policy, by API group. */
const OTHER_POLICIES: Readonly<Record<string, readonly string[]>> = {
  'crd.projectcalico.org/v1': CALICO_KINDS,
  'projectcalico.org/v3': CALICO_KINDS,
  'cilium.io/v2': [`${IN_SYSTEM}/ciliumnetworkpolicies`, 'ciliumclusterwidenetworkpolicies'],
  'policy.networking.k8s.io/v1alpha1': ['adminnetworkpolicies', 'baselineadminnetworkpolicies'],
  'policy.networking.k8s.io/v1alpha2': ['clusternetworkpolicies'],
}

const labels = () => z.record(z.string(), z.string()).default({})

const PodListSchema = listOf(
  z.lazy(() =>
    z.object({
      metadata: z.object({ labels: labels() }),
      spec: z.object({ nodeName: z.string().optional() }),
    }),
  ),
)

const PolicySchema = z.lazy(() => {
  const port = z.object({
    protocol: z.string().default('TCP'),
    port: z.union([z.number(), z.string()]).optional(),
    endPort: z.number().optional(),
  })
  return z.object({
    spec: z.object({
      podSelector: z
        .object({ matchLabels: labels(), matchExpressions: z.array(z.unknown()).default([]) })
        .prefault({}),
      policyTypes: z.array(z.string()).default(['Ingress']),
      ingress: z.array(z.object({ ports: z.array(port).default([]) })).default([]),
    }),
  })
})
const PolicyListSchema = listOf(PolicySchema)
type Policy = z.infer<typeof PolicySchema>['spec']

/** True if the policy may admit UDP port 53. A named port counts, because it could stand for any port. */
const mayAdmitDns = ({ ingress }: Policy): boolean =>
  ingress.some(
    ({ ports }) =>
      ports.length === 0 ||
      ports.some(
        ({ protocol, port, endPort }) =>
          protocol === 'UDP' && (typeof port !== 'number' || (port <= 53 && (endPort ?? port) >= 53)),
      ),
  )

const mayHaveItems = async (api: K3sContext['api'], path: string): Promise<boolean> => {
  const response = await api.send(path)
  if (response?.status === 404) return false
  return response?.status !== 200 || parseJsonAs(ObjectListSchema, response.body)?.items.length !== 0
}

/**
 * True if policies of other kinds may exist. A k3s agent isn't allowed to list these kinds, so on an agent it
 * is enough that their API group exists.
 */
const mayHaveOtherPolicies = async ({ api }: K3sContext): Promise<boolean> => {
  for (const [group, kinds] of Object.entries(OTHER_POLICIES)) {
    if ((await api.send(`/apis/${group}`))?.status === 404) continue
    for (const kind of kinds) if (await mayHaveItems(api, `/apis/${group}/${kind}?limit=1`)) return true
  }
  return false
}

/**
 * The effect of network policies on queries to a DNS pod. `blocksAll` means that the policies admit no
 * queries. `mayBlockHost` means that they may block this host while still admitting pods.
 */
export type PolicyEffect = 'none' | 'mayBlockHost' | 'blocksAll'

export const readPolicyEffect = async (context: K3sContext, podAddress: string): Promise<PolicyEffect> => {
  const { api, nodeName } = context
  const selector = encodeURIComponent(`status.podIP=${podAddress},status.phase=Running`)
  const pod = (await api.get(`/api/v1/${IN_SYSTEM}/pods?fieldSelector=${selector}`, PodListSchema))?.items[0]
  // Policies always admit a pod's own Node.
  if (pod?.spec.nodeName === nodeName) return 'none'
  if (await mayHaveOtherPolicies(context)) return 'mayBlockHost'
  const listed = await api.get(`/apis/networking.k8s.io/v1/${IN_SYSTEM}/networkpolicies`, PolicyListSchema)
  return effectOf(listed?.items.map(({ spec }) => spec) ?? [], pod?.metadata.labels)
}

/**
 * Returns the combined effect of the policies. `matchExpressions` aren't evaluated, so a policy that has them
 * may or may not select the pod. Such a policy can lead to `mayBlockHost`, but can't cause `blocksAll` by
 * itself.
 */
const effectOf = (
  policies: readonly Policy[],
  podLabels?: Readonly<Record<string, string>>,
): PolicyEffect => {
  const selecting = policies.filter(
    ({ policyTypes, podSelector }) =>
      policyTypes.includes('Ingress') &&
      Object.entries(podSelector.matchLabels).every(
        ([key, value]) => podLabels === undefined || podLabels[key] === value,
      ),
  )
  if (selecting.length === 0) return 'none'
  const isIsolated =
    podLabels !== undefined && selecting.some(({ podSelector }) => podSelector.matchExpressions.length === 0)
  return isIsolated && !selecting.some(mayAdmitDns) ? 'blocksAll' : 'mayBlockHost'
}
