import { setTimeout as wait } from 'node:timers/promises'
import { type Json, type KubeObject, parseKubeObject, objectAt, objectListAt } from '../api/kube-object.ts'
import type { KubectlArgs } from './arguments.ts'
import { setCordon } from './change.ts'
import { kubectlRequest, KubectlError } from './connect.ts'
import { findResource, resourcePath, type KubectlSession } from './session.ts'

/** Roughly how long a drain takes to evict pods that terminate quickly. */
const EVICTION_MS = 1_500

const listOf = async (session: KubectlSession, type: string, query = ''): Promise<KubeObject[]> => {
  const resource = findResource(type)
  const answer = await kubectlRequest(
    session.access,
    { path: resourcePath(resource, undefined) + query },
    `get ${type}`,
  )
  return objectListAt(JSON.parse(answer.body), 'items').flatMap(
    (item) => parseKubeObject(JSON.stringify(item)) ?? [],
  )
}

const namespacedName = ({ metadata }: KubeObject): string =>
  `${String(metadata['namespace'])}/${metadata.name}`

const controllerOf = (pod: KubeObject): Json | undefined =>
  objectListAt(pod, 'metadata', 'ownerReferences').find((owner) => owner['controller'] === true)

const guards = (budget: KubeObject, pod: KubeObject): boolean =>
  budget.metadata['namespace'] === pod.metadata['namespace'] &&
  Object.entries(objectAt(budget, 'spec', 'selector', 'matchLabels')).every(
    ([key, value]) => objectAt(pod, 'metadata', 'labels')[key] === value,
  )

/**
 * Computes and stores how many disruptions a budget allows, as the Kubernetes disruption controller does
 * continuously.
 */
async function allowedBy(session: KubectlSession, budget: KubeObject): Promise<number> {
  const pods = (await listOf(session, 'pods')).filter((pod) => guards(budget, pod))
  const allowed = Math.max(0, pods.length - Number(objectAt(budget, 'spec')['minAvailable'] ?? 0))
  if (objectAt(budget, 'status')['disruptionsAllowed'] !== allowed) {
    const condition = {
      type: 'DisruptionAllowed',
      status: allowed === 0 ? 'False' : 'True',
      lastTransitionTime: `${new Date().toISOString().slice(0, 19)}Z`,
    }
    const path = resourcePath(
      findResource('poddisruptionbudgets'),
      String(budget.metadata['namespace']),
      budget.metadata.name,
    )
    const body = JSON.stringify({ status: { disruptionsAllowed: allowed, conditions: [condition] } })
    await kubectlRequest(session.access, { method: 'PATCH', path, body }, 'patch poddisruptionbudgets')
  }
  return allowed
}

/** Evicts a pod, or deletes it regardless of budgets if forced. Returns false if a budget blocks the eviction. */
async function evict(session: KubectlSession, pod: KubeObject, isForced: boolean): Promise<boolean> {
  if (!isForced)
    for (const budget of await listOf(session, 'poddisruptionbudgets'))
      if (guards(budget, pod) && (await allowedBy(session, budget)) === 0) return false
  const path = resourcePath(findResource('pods'), String(pod.metadata['namespace']), pod.metadata.name)
  await kubectlRequest(session.access, { method: 'DELETE', path }, 'delete pods')
  session.out(`pod/${pod.metadata.name} ${isForced ? 'deleted' : 'evicted'}\n`)
  return true
}

const refuseUnownedPods = (node: string, pods: readonly KubeObject[]): void => {
  if (pods.length === 0) return
  const reason = `cannot delete cannot delete Pods that declare no controller (use --force to override): ${pods.map(namespacedName).join(', ')}`
  throw new KubectlError(
    `error: unable to drain node "${node}" due to error: ${reason}, continuing command...\nThere are pending nodes to be drained:\n ${node}\n${reason}`,
  )
}

/**
 * Implements `kubectl drain NODE… [--force] [--disable-eviction]`. It cordons immediately and takes a moment
 * to evict. Pods blocked by a budget are tried once rather than until `--timeout`, and evicted pods aren't
 * recreated.
 */
export async function drain(session: KubectlSession, args: KubectlArgs): Promise<void> {
  for (const node of args.words) {
    session.out(await setCordon(session, node, true))
    const all = await listOf(session, 'pods', `?fieldSelector=spec.nodeName%3D${node}`)
    const pods = all.filter((pod) => controllerOf(pod)?.['kind'] !== 'DaemonSet')
    if (!args.flags.has('force'))
      refuseUnownedPods(
        node,
        pods.filter((pod) => controllerOf(pod) === undefined),
      )
    const blocked: KubeObject[] = []
    for (const pod of pods)
      if (!(await evict(session, pod, args.flags.has('disable-eviction')))) blocked.push(pod)
    await wait(EVICTION_MS)
    if (blocked.length > 0)
      throw new KubectlError(
        [
          ...blocked.map(
            ({ metadata }) =>
              `error when evicting pods/"${metadata.name}" -n "${String(metadata['namespace'])}" (will retry after 5s): Cannot evict pod as it would violate the pod's disruption budget.`,
          ),
          `There are pending nodes to be drained:\n ${node}`,
          `error: unable to drain node "${node}" due to error: global timeout reached: ${args.flags.get('timeout') ?? '0s'}`,
        ].join('\n'),
      )
    session.out(`node/${node} drained\n`)
  }
}
