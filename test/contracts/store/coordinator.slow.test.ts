// The coordinator's tests that use the most of the store, again on PostgreSQL. To run all of them that way:
// DROVER_TEST_DATABASE=postgres vitest run packages/coordinator --project unit
import { describe } from 'vitest'
import { hasPostgres } from '../../kit/postgres/index.ts'
import { NEEDS_POSTGRES, repeatTestFiles, usePostgres } from '../../kit/postgres/repeat-on-postgres.ts'

describe.skipIf(!hasPostgres)(`the coordinator on PostgreSQL${NEEDS_POSTGRES}`, () => {
  usePostgres()
  repeatTestFiles([
    'backups/tasks/coordinator-backup-task',
    'clusters/prune-history',
    'app/commands/promote',
    'hosts/enrolment/restored-database',
    'api/middleware/{audit-log,idempotency}',
    'api/routes/{artifacts,events,recreated-cluster,secrets}',
    'api/routes/auth/{access,web-sessions}',
    'fleet/commit',
    'fleet/database-restore*',
    'clusters/plans/approve-plan',
    'clusters/requests/*',
    'clusters/maintenance/maintenance',
    'clusters/etcd/defrag',
    'automation/rollouts/apply-folder',
    'health/notify/send-alerts',
    'clusters/reconciler/runs',
    'app/startup/load-state',
    'failover/takeover/takeover',
  ])
})
