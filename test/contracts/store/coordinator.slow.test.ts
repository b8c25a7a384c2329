// The coordinator's tests that use the most of the store, again on PostgreSQL. To run all of them that way:
// DROVER_TEST_DATABASE=postgres vitest run --project coordinator
import { describe } from 'vitest'
import { hasPostgres } from '../../kit/postgres/index.ts'
import { NEEDS_POSTGRES, repeatTestFiles, usePostgres } from '../../kit/postgres/repeat-on-postgres.ts'

describe.skipIf(!hasPostgres)(`the coordinator on PostgreSQL${NEEDS_POSTGRES}`, () => {
  usePostgres()
  repeatTestFiles([
    'tasks/{coordinator-backups,prune-history}',
    'commands/promote',
    'enrolment/restored-database',
    'api/middleware/{audit-log,idempotency}',
    'api/routes/{access,artifacts,events,recreated-cluster,secrets,web-sessions}',
    'context/commit',
    'operations/database-restore*',
    'operations/plans/approve-plan',
    'operations/requests/*',
    'operations/maintenance/maintenance',
    'etcd/defrag',
    'rollouts/apply-folder',
    'notify/send-alerts',
    'reconciler/runs',
    'state/load',
    'takeover/takeover',
  ])
})
