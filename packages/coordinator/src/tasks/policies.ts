import { catchUp, isCatchUpDue } from '../loop/catch-up.ts'
import { isRenewalDue, renewCertificates } from '../loop/renew-certificates.ts'
import { isRepairDue, repairCluster } from '../loop/repair.ts'
import type { PolicyTask } from '../world/tasks.ts'
import type { Task } from './task.ts'

const policy = (
  name: PolicyTask,
  work: Pick<Extract<Task, { perCluster: unknown }>, 'summary' | 'isDue' | 'perCluster'>,
): Task => ({ name, everyMs: 5_000, heldAfterRestore: true, ...work })

/** Replaces dead servers. */
export const REPAIR = policy('repair', {
  summary: 'Replaces a dead server, where the spec has repair',
  isDue: isRepairDue,
  perCluster: repairCluster,
})

/** Finishes runs on hosts that were offline. */
export const CATCH_UP = policy('catch-up', {
  summary: 'Finishes a run on hosts that were offline during it',
  isDue: isCatchUpDue,
  perCluster: catchUp,
})

/** Renews k3s's certificates. */
export const RENEW_CERTIFICATES = policy('renew-certificates', {
  summary: "Renews k3s's certificates in the upgrade window",
  isDue: isRenewalDue,
  perCluster: renewCertificates,
})

/** The tasks that approve plans automatically, as the spec or an earlier approval allows. */
export const POLICIES: readonly Task[] = [REPAIR, CATCH_UP, RENEW_CERTIFICATES]
