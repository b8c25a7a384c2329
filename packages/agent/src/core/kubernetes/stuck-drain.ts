// Why pods are still on a Node after an attempt to drain it, and what helps in each case.
import {
  type Budget,
  budgetSelectsPod,
  describeBlockedPods,
  type EvictedPod,
  formatNameList,
} from './drain-blockers.ts'

export type DrainObstacle = {
  readonly kind: 'budget' | 'longhorn' | 'grace' | 'stuck'
  readonly reason: string
  readonly remedy: string
}

/**
 * The owners, such as Helm releases, that would undo a manual edit. `budgets` is keyed by PodDisruptionBudget
 * name. `replicas` is keyed by pod name, and gives the owner of the replica count of the pod's workload.
 */
export type DrainOwners = Readonly<Record<'budgets' | 'replicas', ReadonlyMap<string, string | undefined>>>

/** A Node's remaining pods. `blocked` names those whose eviction a budget has refused. */
export type DrainState = {
  readonly pods: readonly EvictedPod[]
  readonly budgets: readonly Budget[]
  readonly blocked: readonly string[]
  readonly lastReplicas: readonly string[] | null
  readonly owners: DrainOwners
  readonly now: number
}

/** The kubelet needs a moment to kill a pod and clean up after it. */
const CLEANUP_MS = 30_000

/** Converts `namespace/name` to kubectl's arguments. */
export const kubectlTargetOf = (name: string): string => `-n ${name.replace('/', ' ')}`

export const isInstanceManager = (name: string): boolean => name.includes('/instance-manager-')

const explainTermination = ({ name, terminating }: EvictedPod, now: number): readonly DrainObstacle[] => {
  if (terminating === undefined) return []
  const { due, finalizers } = terminating
  const pod = `pod ${kubectlTargetOf(name)}`
  if (now < Date.parse(due) + CLEANUP_MS) {
    const reason = `${name} is shutting down, and its grace period lasts until ${due}`
    // Deleting the pod again with a shorter grace period has no effect: the kubelet keeps the first period.
    const remedy = `wait, or drop it although it may still run: kubectl delete ${pod} --force`
    return [{ kind: 'grace', reason, remedy }]
  }
  const since = `${name} has been terminating since ${due}`
  return [
    finalizers.length === 0
      ? {
          kind: 'stuck',
          reason: `${since}, and its kubelet hasn't stopped it`,
          remedy: `kubectl describe ${pod} shows why; to drop it although it may still run: kubectl delete ${pod} --force`,
        }
      : {
          kind: 'stuck',
          reason: `${since}, held by the finalizer ${finalizers.join(', ')}`,
          remedy: `repair the controller that owns it, or remove it: kubectl patch ${pod} --type=merge -p '{"metadata":{"finalizers":null}}'`,
        },
  ]
}

const explainOverlap = (pod: EvictedPod, { budgets, owners }: DrainState): readonly DrainObstacle[] => {
  const names = budgets.filter((budget) => budgetSelectsPod(budget, pod)).map(({ name }) => name)
  const [, second] = names
  if (second === undefined || pod.terminating !== undefined) return []
  const reason = `Kubernetes can't evict ${pod.name}, because it has several PodDisruptionBudgets: ${names.join(', ')}`
  const spare = [second, ...names].find((name) => owners.budgets.get(name) === undefined) ?? second
  const owner = owners.budgets.get(spare)
  const remedy =
    owner === undefined
      ? `keep only one, for example: kubectl delete pdb ${kubectlTargetOf(spare)}`
      : `keep only one, for example by turning off ${spare} in ${owner}, which would create it again`
  return [{ kind: 'budget', reason, remedy }]
}

const adviseRelaxing = (budget: Budget | undefined, { budgets }: DrainOwners): string => {
  if (budget === undefined) return 'relax the budget: kubectl get pdb -A'
  const owner = budgets.get(budget.name)
  return owner === undefined
    ? `relax the budget: kubectl edit pdb ${kubectlTargetOf(budget.name)}`
    : `relax the budget in ${owner}, which would undo an edit of the budget itself`
}

/** Returns the pod and the budget that a remedy is about. */
export const findFirstHeld = ({
  pods,
  budgets,
  blocked,
}: Pick<DrainState, 'pods' | 'budgets' | 'blocked'>) => {
  const held = pods.filter(({ name }) => blocked.includes(name) && !isInstanceManager(name))
  const budget = budgets.find((one) => one.isExhausted && held.some((pod) => budgetSelectsPod(one, pod)))
  return { budget, pod: held.find((pod) => budget === undefined || budgetSelectsPod(budget, pod)) }
}

const explainBudgets = (state: DrainState): readonly DrainObstacle[] => {
  const blocked = state.blocked.filter((name) => !isInstanceManager(name))
  if (blocked.length === 0) return []
  const { budget, pod } = findFirstHeld(state)
  const scaler = pod && state.owners.replicas.get(pod.name)
  const scaling = `run more replicas elsewhere${scaler === undefined ? '' : ` by changing ${scaler}`}`
  const remedy = `${scaling}, or ${adviseRelaxing(budget, state.owners)}`
  return [{ kind: 'budget', reason: describeBlockedPods(blocked, state), remedy }]
}

const explainLonghorn = ({ blocked, lastReplicas }: DrainState): readonly DrainObstacle[] => {
  const manager = blocked.find(isInstanceManager)
  if (manager === undefined) return []
  const held = `Longhorn's budget holds ${manager}`
  if (lastReplicas === null || lastReplicas.length === 0) {
    const remedy = 'detach it; kubectl get volumes.longhorn.io -A shows which one'
    return [{ kind: 'budget', reason: `${held} while a volume is attached to the host`, remedy }]
  }
  const setting = `settings.longhorn.io -n ${manager.split('/')[0] ?? ''} node-drain-policy`
  return [
    {
      kind: 'longhorn',
      reason: `${held}, because the host has the last healthy replica of ${formatNameList(lastReplicas)}`,
      remedy: `add a replica on another host, or let such volumes go offline with their host. Change defaultSettings.nodeDrainPolicy if Longhorn's Helm values set it, and otherwise run: kubectl patch ${setting} --type=merge -p '{"value":"allow-if-replica-is-stopped"}'`,
    },
  ]
}

/** Lists what keeps pods on the Node. Obstacles that need attention come before grace periods. */
export const findDrainObstacles = (state: DrainState): readonly DrainObstacle[] =>
  [
    ...explainBudgets(state),
    ...state.pods.flatMap((pod) => [...explainOverlap(pod, state), ...explainTermination(pod, state.now)]),
    ...explainLonghorn(state),
  ].toSorted((a, b) => Number(a.kind === 'grace') - Number(b.kind === 'grace'))
