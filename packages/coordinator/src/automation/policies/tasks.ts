import { joinPatchRollout, needsPatchRollout } from './auto-patch.ts'
import { catchUpSkippedHosts, findCatchUpHold, isCatchUpDue } from './catch-up.ts'
import { isCertificateRenewalDue, mayRenew, renewCertificates } from './renew-certificates.ts'
import { followAddresses, isAddressMoveDue } from './follow-addresses.ts'
import { findOsMaintenanceHold, isOsMaintenanceDue, maintainOs } from './os-updates.ts'
import { findRepairHold, isRepairDue, repairCluster } from './auto-repair.ts'
import type { PolicyTask } from '../../core/run/purpose.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { describeHold, policyHoldsOf } from '../../fleet/state/holds.ts'
import type { PerClusterWork, Task } from '../../fleet/task.ts'
import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type FindHold = (context: Context, cluster: ClusterRow) => string | undefined

type Policy = Required<Pick<PerClusterWork, 'isDue' | 'perCluster'>> & {
  readonly summary: string
  /** Returns why work that is due must wait. The status shows that. */
  readonly findHold?: FindHold
}

const policy = (name: PolicyTask, { isDue, findHold, ...work }: Policy): Task => ({
  name,
  everyMs: 5_000,
  heldAfterRestore: true,
  ...work,
  isDue: (context, cluster) => {
    const hasWork = isDue(context, cluster)
    const hold = hasWork ? findHold?.(context, cluster) : undefined
    policyHoldsOf(context.state).getOrInsert(cluster.name, {})[name] = hold
    return hasWork && hold === undefined
  },
})

const holdUnless =
  (mayStart: Policy['isDue']): FindHold =>
  (context, cluster) =>
    mayStart(context, cluster) ? undefined : describeHold(context.state, cluster.name)

const findUpkeepHold = holdUnless(({ state }, { name }) => mayGoAhead(state, name, 'upkeep'))

/** Replaces dead servers. */
export const REPAIR_TASK = policy('repair', {
  summary: 'Replaces a dead server, where the spec has repair',
  isDue: isRepairDue,
  findHold: (context, cluster) => findUpkeepHold(context, cluster) ?? findRepairHold(context, cluster),
  perCluster: repairCluster,
})

export const FOLLOW_ADDRESSES_TASK = policy('follow-addresses', {
  summary: 'Moves a host to its new address, where the spec has network.followAddresses',
  isDue: isAddressMoveDue,
  findHold: findUpkeepHold,
  perCluster: followAddresses,
})

/** Finishes runs on hosts that were offline. */
export const CATCH_UP_TASK = policy('catch-up', {
  summary: 'Finishes a run on hosts that were offline during it',
  isDue: isCatchUpDue,
  findHold: findCatchUpHold,
  perCluster: catchUpSkippedHosts,
})

/** Renews k3s's certificates. */
export const RENEW_CERTIFICATES_TASK = policy('renew-certificates', {
  summary: 'Restarts k3s on one host at a time before its certificates expire',
  isDue: isCertificateRenewalDue,
  findHold: holdUnless(mayRenew),
  perCluster: renewCertificates,
})

/** Installs OS updates and reboots hosts. */
export const OS_UPDATES_TASK = policy('os-updates', {
  summary: 'Installs OS updates and reboots hosts in the upgrade window, where the spec has osUpdates',
  isDue: isOsMaintenanceDue,
  findHold: findOsMaintenanceHold,
  perCluster: maintainOs,
})

/** Starts the rollouts of k3s's patch releases. */
export const AUTO_PATCH_TASK = policy('auto-patch', {
  summary:
    'Starts the rollout of a patch release of k3s in the upgrade window, where the spec has upgrade.autoPatch',
  isDue: needsPatchRollout,
  perCluster: joinPatchRollout,
})

/** The tasks that approve plans automatically, as the spec or an earlier approval allows. */
export const AUTO_APPROVING_TASKS: readonly Task[] = [
  REPAIR_TASK,
  FOLLOW_ADDRESSES_TASK,
  CATCH_UP_TASK,
  AUTO_PATCH_TASK,
  OS_UPDATES_TASK,
  RENEW_CERTIFICATES_TASK,
]
