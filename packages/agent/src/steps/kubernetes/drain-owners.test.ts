import { expect, it } from 'vitest'
import { parseBudgets, parseEvictedPods } from '../../core/kubernetes/drain-blockers.ts'
import { findDrainObstacles } from '../../core/kubernetes/stuck-drain.ts'
import type { HostReader } from '../../host/host.ts'
import { readDrainOwners } from './drain-owners.ts'

const POD = '/api/v1/namespaces/shop/pods/db-0'
const STATEFUL_SET = '/apis/apps/v1/namespaces/shop/statefulsets/db'
const AUTOSCALERS = '/apis/autoscaling/v2/namespaces/shop/horizontalpodautoscalers'
const BUDGETS = '/apis/policy/v1/namespaces/shop/poddisruptionbudgets'

const ownedBy = (kind: string, name: string) => ({ ownerReferences: [{ kind, name, controller: true }] })
const object = (metadata: object) => ({ metadata: { name: 'db', namespace: 'shop', ...metadata }, spec: {} })
const HELM = { annotations: { 'meta.helm.sh/release-name': 'shop' } }

/** The remedy for the pod shop/db-0, which these budgets select. A single budget allows no disruption. */
const remedyFor = async (changes: Record<string, object | null>, names = ['db']): Promise<string> => {
  const objects: Record<string, object | null> = { [POD]: object(ownedBy('StatefulSet', 'db')), ...changes }
  const get: HostReader['kube']['get'] = async (_identity, path) => {
    const found = objects[path.split('?')[0] ?? '']
    if (found === null) return null
    return found === undefined ? { status: 404, body: '' } : { status: 200, body: JSON.stringify(found) }
  }
  const state = {
    pods: parseEvictedPods('shop/db-0\tRunning\tStatefulSet\t\t\t{"app":"db"}', ''),
    budgets: parseBudgets(names.map((name) => `shop/${name}\t0\t\t{"matchLabels":{"app":"db"}}`).join('\n')),
    blocked: names.length === 1 ? ['shop/db-0'] : [],
  }
  const owners = await readDrainOwners({ kube: { get } } as HostReader, state)
  return findDrainObstacles({ ...state, owners, lastReplicas: [], now: 0 })[0]?.remedy ?? ''
}

it.each([
  ['Cluster db', { ...HELM, ...ownedBy('Cluster', 'db') }],
  ['the Helm release shop', HELM],
  ["Flux's HelmRelease shop", { ...HELM, labels: { 'helm.toolkit.fluxcd.io/name': 'shop' } }],
  ["Flux's Kustomization apps", { labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } }],
  [
    "Argo CD's Application shop",
    { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:policy/PodDisruptionBudget:shop/db' } },
  ],
  [
    "Argo CD's Application old",
    { labels: { 'app.kubernetes.io/instance': 'old' }, managedFields: [{ manager: 'argocd-controller' }] },
  ],
  [
    "k3s's add-on manifest db",
    {
      annotations: {
        'objectset.rio.cattle.io/owner-gvk': 'k3s.cattle.io/v1, Kind=Addon',
        'objectset.rio.cattle.io/owner-name': 'db',
      },
    },
  ],
])('a budget and a StatefulSet of %s are to be changed there', async (owner, metadata) => {
  expect(await remedyFor({ [`${BUDGETS}/db`]: object(metadata), [STATEFUL_SET]: object(metadata) })).toBe(
    `run more replicas elsewhere by changing ${owner}, or relax the budget in ${owner}, which would undo an edit of the budget itself`,
  )
})

it.each([
  ['has no owner', object({ labels: { 'app.kubernetes.io/instance': 'shop' } })],
  ["can't be read", null],
])('a budget that %s is to be edited with kubectl', async (_, budget) => {
  expect(await remedyFor({ [`${BUDGETS}/db`]: budget })).toBe(
    'run more replicas elsewhere, or relax the budget: kubectl edit pdb -n shop db',
  )
})

const autoscaler = (target: string, metadata: object = {}) => ({
  [AUTOSCALERS]: {
    items: [{ ...object(metadata), spec: { scaleTargetRef: { kind: 'StatefulSet', name: target } } }],
  },
})

it.each([
  ['HorizontalPodAutoscaler db', autoscaler('db')],
  ['ScaledObject queue', autoscaler('db', ownedBy('ScaledObject', 'queue'))],
  ['the Helm release shop', autoscaler('other')],
  ['Cluster pg', { [POD]: object(ownedBy('Cluster', 'pg')) }],
])('replicas that %s decides on are to be changed there', async (owner, objects) => {
  expect(await remedyFor({ [STATEFUL_SET]: object(HELM), ...objects })).toContain(`by changing ${owner}, or`)
})

it('of two budgets, the one without an owner is to be deleted; otherwise its owner is named', async () => {
  const owned = { [`${BUDGETS}/b`]: object(ownedBy('Cluster', 'db')) }
  expect(await remedyFor(owned, ['a', 'b'])).toContain('kubectl delete pdb -n shop a')
  expect(await remedyFor({ ...owned, [`${BUDGETS}/a`]: object(HELM) }, ['a', 'b'])).toBe(
    'keep only one, for example by turning off shop/b in Cluster db, which would create it again',
  )
})
