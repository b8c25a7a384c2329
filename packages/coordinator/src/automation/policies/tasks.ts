import { joinPatchRollout, needsPatchRollout } from './auto-patch.ts'
import { catchUpSkippedHosts, isCatchUpDue } from './catch-up.ts'
import { isCertificateRenewalDue, renewCertificates } from './renew-certificates.ts'
import { followAddresses, isAddressMoveDue } from './follow-addresses.ts'
import { isOsMaintenanceDue, maintainOs } from './os-updates.ts'
import { isRepairDue, repairCluster } from './auto-repair.ts'
import type { PolicyTask } from '../../core/run/purpose.ts'
import type { Task } from '../../fleet/task.ts'

const policy = (
  name: PolicyTask,
  work: Pick<Extract<Task, { perCluster: unknown }>, 'summary' | 'isDue' | 'perCluster'>,
): Task => ({ name, everyMs: 5_000, heldAfterRestore: true, ...work })

/** Replaces dead servers. */
export const REPAIR_TASK = policy('repair', {
  summary: 'Replaces a dead server, where the spec has repair',
  isDue: isRepairDue,
  perCluster: repairCluster,
})

export const FOLLOW_ADDRESSES_TASK = policy('follow-addresses', {
  summary: 'Moves a host to its new address, where the spec has network.followAddresses',
  isDue: isAddressMoveDue,
  perCluster: followAddresses,
})

/** Finishes runs on hosts that were offline. */
export const CATCH_UP_TASK = policy('catch-up', {
  summary: 'Finishes a run on hosts that were offline during it',
  isDue: isCatchUpDue,
  perCluster: catchUpSkippedHosts,
})

/** Renews k3s's certificates. */
export const RENEW_CERTIFICATES_TASK = policy('renew-certificates', {
  summary: 'Restarts k3s on one host at a time before its certificates expire',
  isDue: isCertificateRenewalDue,
  perCluster: renewCertificates,
})

/** Installs OS updates and reboots hosts. */
export const OS_UPDATES_TASK = policy('os-updates', {
  summary: 'Installs OS updates and reboots hosts in the upgrade window, where the spec has osUpdates',
  isDue: isOsMaintenanceDue,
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
