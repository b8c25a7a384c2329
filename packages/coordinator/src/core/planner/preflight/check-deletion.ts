import {
  createMessage,
  type Finding,
  type PlannerInput,
  type RequestOfKind,
  uninstallScriptOf,
} from '@drover/protocol'
import { BIN_FOLDERS, inBinFolder } from '@drover/protocol/systems'
import { finding } from '../finding.ts'
import { hasDroverFirewall } from '../cluster-state/host-state.ts'
import { membersOf } from '../cluster-state/members.ts'
import { formatHostNames } from '../cluster-state/names.ts'
import { hostsSkippedByDeletion } from '../requests.ts'

/** Lists the offline hosts that keep their k3s installation when the cluster is deleted. */
export const checkDeletionSkippedHosts = (
  input: PlannerInput,
  deletion: RequestOfKind<'delete-cluster'>,
): readonly Finding[] => {
  const skipped = hostsSkippedByDeletion(deletion)
  return membersOf(input)
    .filter(({ id }) => skipped.has(id))
    .map(({ id, role, name, measured }) => {
      const script = inBinFolder(uninstallScriptOf(role), measured?.value.traits?.binFolder ?? BIN_FOLDERS[0])
      return finding('note', createMessage('finding.left-behind', { host: name, script }), [id])
    })
}

/** Says which snapshots an etcd cluster gets without Drover. k3s takes none of SQLite. */
const checkSnapshotsStop = ({ resolved, spec: { cluster } }: PlannerInput): readonly Finding[] =>
  resolved.etcd === undefined ? [] : [finding('note', createMessage('finding.released', { cluster }))]

const checkFirewallStays = (input: PlannerInput): readonly Finding[] => {
  const guarded = membersOf(input).filter(hasDroverFirewall)
  return guarded.length === 0
    ? []
    : [finding('note', createMessage('finding.firewall-stays', { hosts: formatHostNames(guarded) }))]
}

export const checkClusterRelease = (input: PlannerInput): readonly Finding[] => [
  ...checkSnapshotsStop(input),
  ...checkFirewallStays(input),
]
