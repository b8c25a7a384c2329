import type { Finding, PlannerInput } from '@drover/protocol'
import { checkAddonRequirements } from './addons.ts'
import { checkAdoption } from './adoption.ts'
import { checkClonedHost } from './clone.ts'
import { checkImmutableSettings } from './cluster-changes.ts'
import { checkFirewallRequirements } from './firewall.ts'
import { checkFirewallFrontEnd } from './front-ends.ts'
import { checkSkippedHosts } from './left-behind.ts'
import { checkHostRequirements } from './check-host.ts'
import { checkKernelDefaults } from './kernel-defaults.ts'
import { checkImageArchives, checkUnknownNodeNames } from './node-marks.ts'
import { checkNodeNetwork } from './network-fit.ts'
import { checkOwnership } from './owner.ts'
import { checkClusterRelease } from './released.ts'
import { checkRestore } from './restore.ts'
import { checkUpgrade } from './upgrade.ts'
import { checkVersionChange } from './version-changes.ts'
import { remainingMembersOf } from '../servers/members.ts'
import { deletionRequestOf, isSnapshotRestored, restoreRequestOf } from '../requests.ts'

/**
 * Checks the resolved cluster before anything changes: hosts owned by another cluster, machines that can't
 * run k3s, and changes that a running cluster can't take. For a deletion, it only lists the hosts that are
 * left untouched.
 */
export const runPreflight = (input: PlannerInput): readonly Finding[] => {
  const deletion = deletionRequestOf(input)
  if (deletion !== undefined)
    return deletion.params.release === true ? checkClusterRelease(input) : checkSkippedHosts(input, deletion)
  const restore = isSnapshotRestored(input) ? undefined : restoreRequestOf(input)
  const hostFindings = remainingMembersOf(input).flatMap((member) => [
    ...checkOwnership(input, member),
    ...checkClonedHost(member),
    ...checkHostRequirements(input, member),
    ...checkFirewallFrontEnd(input, member),
    ...checkKernelDefaults(input, member),
    ...checkVersionChange(input, member),
    ...checkImageArchives(input, member),
  ])
  return [
    ...checkAdoption(input),
    ...checkNodeNetwork(input),
    ...checkImmutableSettings(input),
    ...checkUnknownNodeNames(input),
    ...checkUpgrade(input),
    ...checkFirewallRequirements(input),
    ...checkAddonRequirements(input),
    ...(restore === undefined ? [] : checkRestore(input, restore)),
    ...hostFindings,
  ]
}
