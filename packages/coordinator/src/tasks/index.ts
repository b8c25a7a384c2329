import type { Context } from '../context.ts'
import { renewSeals } from '../copies/renew-seals.ts'
import { createForeteller } from '../foretell.ts'
import { createHeadTeller } from '../intake/audit-witnesses.ts'
import { type Backup, backUpHourly } from '../keep-backups.ts'
import { pruneHistory } from '../keep-history.ts'
import { checkNetworkUntil, isCheckDue } from '../keep-network-checked.ts'
import { endOrders } from '../loop/end-orders.ts'
import { notify } from '../notify/keep-notifying.ts'
import { flushHostReports } from '../store-told.ts'
import { BACKUP_TASKS } from './backups.ts'
import { POLICIES } from './policies.ts'
import type { Task } from './task.ts'

const [SECOND, MINUTE, HOUR] = [1_000, 60_000, 3_600_000]

/** Every background task of a coordinator. */
export const createTasks = (context: Context, backup: Backup): readonly Task[] => [
  ...POLICIES,
  ...BACKUP_TASKS,
  {
    name: 'end-orders',
    summary: 'Abandons steps whose host is gone or whose deadline has passed',
    everyMs: 5 * SECOND,
    atStart: true,
    run: endOrders,
  },
  {
    name: 'flush-host-reports',
    summary: 'Writes the latest reports of hosts to the database',
    everyMs: 5 * SECOND,
    run: flushHostReports,
  },
  { name: 'send-alerts', summary: 'Sends the alerts that are due', everyMs: 5 * SECOND, run: notify },
  {
    name: 'check-network',
    summary: 'Probes the paths between hosts: after a run, and hourly',
    everyMs: 10 * SECOND,
    isDue: isCheckDue,
    perCluster: checkNetworkUntil,
  },
  {
    name: 'share-audit-head',
    summary: 'Sends the head of the audit log to the hosts',
    everyMs: 10 * SECOND,
    run: createHeadTeller(context),
  },
  {
    name: 'back-up-database',
    summary: 'Backs up the database when its newest backup is an hour old',
    everyMs: MINUTE,
    atStart: true,
    run: () => backUpHourly(context, backup),
  },
  {
    name: 'warn-ahead',
    summary: 'Records an event for what will soon expire or fill up',
    everyMs: 5 * MINUTE,
    run: createForeteller(context),
  },
  {
    name: 'prune-history',
    summary: 'Removes old plans, runs and events from the database',
    everyMs: HOUR,
    atStart: true,
    heldAfterRestore: true,
    run: pruneHistory,
  },
  {
    name: 'reencrypt-backups',
    summary: 'Gives snapshot backups of the first release a key of their own',
    everyMs: 24 * HOUR,
    atStart: true,
    run: async (_context, signal) => {
      const count = await renewSeals(context, signal)
      if (count > 0)
        context.log.info({}, `encrypted ${String(count)} snapshot copies again, each with its own key`)
    },
  },
]
