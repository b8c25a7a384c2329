import { type PlannerInput, type Rule, createMessage } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { needsEtcdMigration } from '../cluster-state/datastore.ts'
import { configAfterEtcdMigration } from '../desired-state/host-config.ts'
import { type Member, firstServerOf } from '../cluster-state/members.ts'
import { type HostDecision, decideForMember } from '../actions/rule-results.ts'
import { missingPrerequisites } from '../host-setup/start-prerequisites.ts'
import { unusedSnapshotName, hasSnapshot } from '../requests.ts'
import { needsRestart } from '../actions/start-action.ts'
import { takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { waitForApi, waitForPrerequisites } from '../waits/wait.ts'

/** The name of the snapshot taken before the migration to etcd. */
const preMigrationSnapshotName = (incarnation: number): string => `before-etcd-${String(incarnation)}`

const decideHost = (input: PlannerInput, firstServer: Member): HostDecision => {
  const missing = missingPrerequisites(input, firstServer)
  if (missing !== null) return waitForPrerequisites(input, firstServer, missing)
  if (!isApiUp(input)) return waitForApi(firstServer)
  const { incarnation } = input.resolved
  const name = unusedSnapshotName(input, preMigrationSnapshotName(incarnation))
  if (!hasSnapshot(input, firstServer, name))
    return takeSnapshotAction(input, firstServer, { name, why: createMessage('why.snapshot.to-etcd') })
  const params = { cluster: input.spec.cluster, incarnation, config: configAfterEtcdMigration(input) }
  return makeAction(
    ['k3s.to-etcd', firstServer.id],
    params,
    createMessage('why.to-etcd', { host: firstServer.name }),
  )
}

/**
 * Migrates the first server from SQLite to etcd when the spec asks for it, after taking a snapshot. Any
 * pending restart happens first.
 */
export const migrateToEtcd: Rule = {
  independent: false,
  decide: (input) => {
    const firstServer = firstServerOf(input)
    return firstServer === undefined || !needsEtcdMigration(input) || needsRestart(input, firstServer)
      ? { kind: 'done' }
      : decideForMember(input, firstServer, decideHost(input, firstServer))
  },
}
