import { setTimeout as wait } from 'node:timers/promises'
import { type Json, type KubeObject, parseObject, part, partList } from '../api/kube-object.ts'
import type { Given } from './arguments.ts'
import { setCordon } from './change.ts'
import { ask, KubectlError } from './connect.ts'
import { findResource, pathOf, type Session } from './session.ts'

/** Roughly how long quickly terminating pods take to be evicted. */
const EVICTION_MS = 1_500

const listOf = async (session: Session, type: string, query = ''): Promise<KubeObject[]> => {
  const resource = findResource(type)
  const answer = await ask(session.access, { path: pathOf(resource, undefined) + query }, `get ${type}`)
  return partList(JSON.parse(answer.body), 'items').flatMap((item) => parseObject(JSON.stringify(item)) ?? [])
}

const placeOf = ({ metadata }: KubeObject): string => `${String(metadata['namespace'])}/${metadata.name}`

const controllerOf = (pod: KubeObject): Json | undefined =>
  partList(pod, 'metadata', 'ownerReferences').find((owner) => owner['controller'] === true)

const guards = (budget: KubeObject, pod: KubeObject): boolean =>
  budget.metadata['namespace'] === pod.metadata['namespace'] &&
  Object.entries(part(budget, 'spec', 'selector', 'matchLabels')).every(
    ([key, value]) => part(pod, 'metadata', 'labels')[key] === value,
  )

/**
 * Computes and stores how many disruptions a budget allows, as the Kubernetes disruption controller does
 * continuously.
 */
async function allowedBy(session: Session, budget: KubeObject): Promise<number> {
  const pods = (await listOf(session, 'pods')).filter((pod) => guards(budget, pod))
  const allowed = Math.max(0, pods.length - Number(part(budget, 'spec')['minAvailable'] ?? 0))
  if (part(budget, 'status')['disruptionsAllowed'] !== allowed) {
    const condition = {
      type: 'DisruptionAllowed',
      status: allowed === 0 ? 'False' : 'True',
      lastTransitionTime: `${new Date().toISOString().slice(0, 19)}Z`,
    }
    const path = pathOf(
      findResource('poddisruptionbudgets'),
      String(budget.metadata['namespace']),
      budget.metadata.name,
    )
    const body = JSON.stringify({ status: { disruptionsAllowed: allowed, conditions: [condition] } })
    await ask(session.access, { method: 'PATCH', path, body }, 'patch poddisruptionbudgets')
  }
  return allowed
}

/**
 * Evicts a pod, or deletes it regardless of budgets if forced. Returns false if a budget blocks the eviction.
 */
async function evict(session: Session, pod: KubeObject, isForced: boolean): Promise<boolean> {
  if (!isForced)
    for (const budget of await listOf(session, 'poddisruptionbudgets'))
      if (guards(budget, pod) && (await allowedBy(session, budget)) === 0) return false
  const path = pathOf(findResource('pods'), String(pod.metadata['namespace']), pod.metadata.name)
  await ask(session.access, { method: 'DELETE', path }, 'delete pods')
  session.out(`pod/${pod.metadata.name} ${isForced ? 'deleted' : 'evicted'}\n`)
  return true
}

const refuseAlone = (node: string, pods: readonly KubeObject[]): void => {
  if (pods.length === 0) return
  const words = `cannot delete cannot delete Pods that declare no controller (use --force to override): ${pods.map(placeOf).join(', ')}`
  throw new KubectlError(
    `error: unable to drain node "${node}" due to error: ${words}, continuing command...\nThere are pending nodes to be drained:\n ${node}\n${words}`,
  )
}

/**
 * Implements `kubectl drain NODE… [--force] [--disable-eviction]`. It cordons immediately and takes a moment
 * to evict. Pods blocked by a budget are tried once rather than until `--timeout`, and evicted pods aren't
 * recreated.
 */
export async function drain(session: Session, given: Given): Promise<void> {
  for (const node of given.words) {
    session.out(await setCordon(session, node, true))
    const all = await listOf(session, 'pods', `?fieldSelector=spec.nodeName%3D${node}`)
    const pods = all.filter((pod) => controllerOf(pod)?.['kind'] !== 'DaemonSet')
    if (!given.flags.has('force'))
      refuseAlone(
        node,
        pods.filter((pod) => controllerOf(pod) === undefined),
      )
    const held: KubeObject[] = []
    for (const pod of pods)
      if (!(await evict(session, pod, given.flags.has('disable-eviction')))) held.push(pod)
    await wait(EVICTION_MS)
    if (held.length > 0)
      throw new KubectlError(
        [
          ...held.map(
            ({ metadata }) =>
              `error when evicting pods/"${metadata.name}" -n "${String(metadata['namespace'])}" (will retry after 5s): Cannot evict pod as it would violate the pod's disruption budget.`,
          ),
          `There are pending nodes to be drained:\n ${node}`,
          `error: unable to drain node "${node}" due to error: global timeout reached: ${given.flags.get('timeout') ?? '0s'}`,
        ].join('\n'),
      )
    session.out(`node/${node} drained\n`)
  }
}
