import { budgetSelectsPod } from '../../core/kubernetes/drain-blockers.ts'
import { type DrainOwners, type DrainState, findFirstHeld } from '../../core/kubernetes/stuck-drain.ts'
import type { HostReader } from '../../host/host.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readBudgetOwner, readReplicasOwner } from '../../host/read/owners.ts'

/**
 * Reads the owners of the budgets and the pod that block a drain, for the error's advice. The owners only add
 * detail, so a failed request is ignored.
 */
export const readDrainOwners = async (
  host: HostReader,
  state: Pick<DrainState, 'pods' | 'budgets' | 'blocked'>,
): Promise<DrainOwners> => {
  const api = createClusterApi(host)
  const budgets = new Map<string, string | undefined>()
  const replicas = new Map<string, string | undefined>()
  const relevant = state.budgets.filter((budget) => state.pods.some((pod) => budgetSelectsPod(budget, pod)))
  const { pod } = findFirstHeld(state)
  try {
    for (const { name } of relevant) budgets.set(name, await readBudgetOwner(api, name))
    if (pod !== undefined) replicas.set(pod.name, await readReplicasOwner(api, pod.name))
  } catch (error) {
    if (!(error instanceof ApiUnavailableError)) throw error
  }
  return { budgets, replicas }
}
