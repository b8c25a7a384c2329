import type { Finding, PlannerInput } from '@drover/protocol'
import { checkAddonPlacement, checkAddonRequirements } from '../addons/check-addons.ts'
import { checkAdoption } from '../adoption/check-adoption.ts'
import { checkKubeletSettings } from '../kubelet/check-settings.ts'
import { checkClonedHost, checkOwnership } from './owner.ts'
import { checkEncryptionChange } from '../encryption/change-encryption.ts'
import { checkHostOptions } from './check-options.ts'
import { checkImmutableSettings } from './cluster-changes.ts'
import { checkCniNeeded } from '../cni/other-cni.ts'
import { checkFirewallRequirements, checkFrontEnd } from '../firewall/check-firewall.ts'
import { checkClusterRelease, checkDeletionSkippedHosts } from './check-deletion.ts'
import { checkAgentCanServe, checkCgroupsForUpgrade, checkHostRequirements } from './check-host.ts'
import { checkFiles } from '../host-setup/check-files.ts'
import {
  checkImageArchives,
  checkImageNames,
  checkKernelDefaults,
  checkUnknownNodeNames,
} from '../host-setup/check-host-settings.ts'
import { checkNodeNetwork } from './pod-network.ts'
import { checkOsUpdatesSpec } from '../os-updates/check-os-updates.ts'
import { checkRestarts } from '../restore/stop-old-pods.ts'
import { checkRestore } from '../restore/unreachable-members.ts'
import { checkUpgrade } from '../upgrade/check-upgrade.ts'
import { checkOldRelease } from '../upgrade/check-old-release.ts'
import { checkFolderChange } from '../host-setup/link-folders.ts'
import { checkVersionChange } from '../upgrade/check-version-change.ts'
import { keepsBinary } from '../desired-state/host-status.ts'
import { firstServerOf, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { deletionRequestOf, isSnapshotRestored, restoreRequestOf } from '../requests.ts'
import { checkLostData, checkNodePassword } from '../drift/check-drift.ts'

const checkHost = (input: PlannerInput, member: Member): readonly Finding[] => [
  ...checkOwnership(input, member),
  ...checkClonedHost(member),
  ...checkHostRequirements(input, member),
  ...checkFrontEnd(input, member),
  ...checkKernelDefaults(input, member),
  ...(keepsBinary(input, member) ? [] : checkVersionChange(input, member)),
  ...checkCgroupsForUpgrade(input, member),
  ...checkFolderChange(input, member),
  ...checkImageArchives(input, member),
  ...checkNodePassword(input, member),
]

/**
 * Checks the resolved cluster before anything changes: hosts owned by another cluster, machines that can't
 * run k3s, and changes that a running cluster can't take. For a deletion, it only lists the hosts that are
 * left untouched.
 */
export const runPreflight = (input: PlannerInput): readonly Finding[] => {
  const deletion = deletionRequestOf(input)
  if (deletion !== undefined)
    return deletion.params.release === true
      ? checkClusterRelease(input)
      : checkDeletionSkippedHosts(input, deletion)
  const restore = isSnapshotRestored(input) ? undefined : restoreRequestOf(input)
  const hostFindings = remainingMembersOf(input).flatMap((member) => checkHost(input, member))
  // The rest was checked when the goal was approved, and mustn't keep a host from its new address.
  if (input.upkeepHosts !== undefined)
    return [...checkLostData(input), ...checkFirewallRequirements(input), ...hostFindings]
  return [
    ...checkLostData(input),
    ...checkAdoption(input),
    ...checkNodeNetwork(input),
    ...checkImmutableSettings(input),
    ...checkHostOptions(input),
    ...checkEncryptionChange(input),
    ...checkUnknownNodeNames(input),
    ...checkImageNames(input),
    ...checkFiles(input),
    ...checkKubeletSettings(input),
    ...checkUpgrade(input),
    ...checkOsUpdatesSpec(input),
    ...checkCniNeeded(input),
    ...checkOldRelease(input),
    ...checkFirewallRequirements(input),
    ...checkAddonRequirements(input),
    ...checkAddonPlacement(input),
    ...(restore === undefined
      ? []
      : [
          ...checkRestore(input, restore),
          ...checkRestarts(input),
          ...checkAgentCanServe(input, firstServerOf(input)),
        ]),
    ...hostFindings,
  ]
}
