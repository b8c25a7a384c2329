// Nothing that can start a pod is created before the claims have their data.
import type { StepParams } from '@drover/protocol'
import { podSpecFor, ScalableSchema } from '../volumes/claim-workloads.ts'
import { isClaim, type SavedObject } from './saved-object.ts'

/** A token Secret is deleted unless its ServiceAccount exists. */
const FIRST_PASS = [
  'namespaces',
  'serviceaccounts',
  'secrets',
  'configmaps',
  'roles.rbac.authorization.k8s.io',
  'rolebindings.rbac.authorization.k8s.io',
  'networkpolicies.networking.k8s.io',
  'services',
  'persistentvolumeclaims',
]
const SCALABLE = ['statefulsets.apps', 'deployments.apps']
/** These follow all other kinds, which their pods may need. A new quota refuses objects until it is counted. */
const LAST = [...SCALABLE, 'daemonsets.apps', 'cronjobs.batch', 'jobs.batch', 'pods', 'resourcequotas']

const rankOf = ({ resource: { name } }: SavedObject): number =>
  FIRST_PASS.includes(name) ? FIRST_PASS.indexOf(name) : FIRST_PASS.length + 1 + LAST.indexOf(name)

/** True for a Deployment or StatefulSet whose pods use the claim. */
export const isWorkloadOf = ({ resource, object }: SavedObject, claim: string): boolean => {
  if (!SCALABLE.includes(resource.name)) return false
  const workload = { ...ScalableSchema.parse(object), kind: resource.kind }
  return podSpecFor(workload, { namespace: workload.metadata.namespace, name: claim }) !== undefined
}

/** A held workload is created without replicas, and stays unfinished. */
export type DueObject = SavedObject & { readonly isHeld: boolean }

/** Returns the objects of a pass, in the order of their creation. */
export const objectsOfPass = (
  all: readonly SavedObject[],
  { pass, restored, dumps }: Pick<StepParams<'namespace.restore'>, 'pass' | 'restored' | 'dumps'>,
): readonly DueObject[] =>
  all
    .filter((saved) => !isClaim(saved) || !restored.includes(saved.object.metadata.name))
    .map((saved) => ({ ...saved, isHeld: pass === 'first' && dumps.some((one) => isWorkloadOf(saved, one)) }))
    .filter(({ resource, isHeld }) => isHeld || FIRST_PASS.includes(resource.name) === (pass === 'first'))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
