import {
  createMessage,
  formatMessage,
  type PlannerInput,
  ROTATABLE_CREDENTIALS,
  type RotatableCredential,
  type Rule,
} from '@drover/protocol'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { decideForMember } from '../actions/rule-results.ts'
import { isEncryptionPending } from '../desired-state/secrets-encryption.ts'
import { PRE_ENCRYPTION_SNAPSHOT } from '../encryption/change-encryption.ts'
import { missingPrerequisites } from '../host-setup/start-prerequisites.ts'
import { isRestoring, openRequestsOf } from '../requests.ts'
import { ROTATION_KINDS } from '../rotation/index.ts'
import {
  missingSnapshot,
  serverTakingSnapshot,
  snapshotCapableServers,
  type SnapshotOptions,
  takeSnapshotAction,
} from './snapshot-actions.ts'
import { needsRestart } from '../actions/start-action.ts'
import { preUpgradeSnapshotName } from '../upgrade/check-upgrade.ts'
import { membersWaitingForWindow } from '../upgrade/maintenance-window.ts'

/**
 * Returns the credential rotation that this server still has to apply. A requested rotation counts until the
 * server restarts, even though the new tokens are on its disk before that.
 */
const pendingRotationOf = (input: PlannerInput, server: Member): RotatableCredential | undefined => {
  const [request] = openRequestsOf(input, 'rotate')
  return request !== undefined && needsRestart(input, server)
    ? request.params.what
    : ROTATABLE_CREDENTIALS.find((one) => ROTATION_KINDS[one].isBehind(input, server))
}

/** Returns the snapshot needed before any server restarts for a rotation. */
const snapshotForRotation = (input: PlannerInput, server: Member): SnapshotOptions | null => {
  const what = pendingRotationOf(input, server)
  if (what === undefined) return null
  const revision = String(input.resolved.rotated?.[what] ?? 0)
  const name = `before-${what}-${revision}-${String(input.resolved.incarnation)}`
  const why = createMessage('why.snapshot.rotate', {
    what: formatMessage(createMessage(ROTATION_KINDS[what].name)),
  })
  return missingSnapshot(input, name, why)
}

/**
 * Returns the snapshot needed before a server restarts with another k3s version, which would write to its
 * datastore.
 */
const snapshotForUpgrade = (input: PlannerInput, server: Member): SnapshotOptions | null => {
  const { binary, k3s } = server.own
  const have = k3s?.runs
  const want = binary?.version
  if (
    have === undefined ||
    want === undefined ||
    have === want ||
    !needsRestart(input, server) ||
    missingPrerequisites(input, server) !== null
  )
    return null
  const name = preUpgradeSnapshotName(want, input.resolved.incarnation)
  return missingSnapshot(input, name, createMessage('why.snapshot.first', { have, want }))
}

const snapshotForEncryption = (input: PlannerInput): SnapshotOptions | null => {
  if (!isEncryptionPending(input)) return null
  const name = `${PRE_ENCRYPTION_SNAPSHOT}-${String(input.resolved.incarnation)}`
  return missingSnapshot(input, name, createMessage('why.snapshot.encryption'))
}

const requiredSnapshot = (input: PlannerInput, server: Member): SnapshotOptions | null =>
  snapshotForUpgrade(input, server) ?? snapshotForRotation(input, server) ?? snapshotForEncryption(input)

/**
 * Picks the server that takes the snapshot. By default it is the one about to restart; if that one isn't
 * voting in etcd, it is a voter.
 */
const snapshotServerFor = (
  input: PlannerInput,
  server: Member,
  { name }: SnapshotOptions,
): Member | undefined =>
  serverTakingSnapshot(input, name) ??
  (!isOnEtcd(input) || server.membership === 'voter' ? server : snapshotCapableServers(input)[0])

/**
 * Takes a snapshot before any server restarts for an upgrade or rotation, unless no etcd member votes. The
 * rule doesn't wait for the API, because the new version may be what fixes the API. If the upgrade has a
 * maintenance window, the snapshot is taken when the window opens.
 */
export const snapshotBeforeChange: Rule = {
  independent: false,
  decide: (input) => {
    // During a restore, the data already comes from a snapshot.
    if (isRestoring(input)) return { kind: 'done' }
    const servers = membersOf(input, 'server')
    const waitingForWindow = membersWaitingForWindow(input, servers)
    const [first] = servers.flatMap((server) => {
      const snapshot = waitingForWindow.includes(server) ? null : requiredSnapshot(input, server)
      const source = snapshot === null ? undefined : snapshotServerFor(input, server, snapshot)
      return snapshot === null || source === undefined ? [] : [{ snapshot, source }]
    })
    if (first === undefined) return { kind: 'done' }
    return decideForMember(input, first.source, takeSnapshotAction(input, first.source, first.snapshot))
  },
}
