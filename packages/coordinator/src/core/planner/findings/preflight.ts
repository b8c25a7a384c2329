import type { Finding, PlanInput } from '@drover/protocol'
import { findAddons } from './addons.ts'
import { findAdoption } from './adoption.ts'
import { findClone } from './clone.ts'
import { findClusterChanges } from './cluster-changes.ts'
import { findFirewall } from './firewall.ts'
import { findFrontEnd } from './front-ends.ts'
import { findLeftBehind } from './left-behind.ts'
import { findHostFit } from './check-host.ts'
import { findKernelDefaults } from './kernel-defaults.ts'
import { findImages, findNodeMarks } from './node-marks.ts'
import { findNetworkFit } from './network-fit.ts'
import { findOwner } from './owner.ts'
import { findReleased } from './released.ts'
import { findRestore } from './restore.ts'
import { findUpgrade } from './upgrade.ts'
import { findVersionChanges } from './version-changes.ts'
import { stayersOf } from '../servers/members.ts'
import { deletionOf, isSnapshotInPlace, restoreOf } from '../requests.ts'

/**
 * Checks the resolved cluster before anything changes: hosts owned by another cluster, machines that can't
 * run k3s, and changes that a running cluster can't take. For a deletion, it only lists the hosts that are
 * left untouched.
 */
export const preflight = (input: PlanInput): readonly Finding[] => {
  const deletion = deletionOf(input)
  if (deletion !== undefined)
    return deletion.params.release === true ? findReleased(input) : findLeftBehind(input, deletion)
  const restore = isSnapshotInPlace(input) ? undefined : restoreOf(input)
  const ofHosts = stayersOf(input).flatMap((member) => [
    ...findOwner(input, member),
    ...findClone(member),
    ...findHostFit(input, member),
    ...findFrontEnd(input, member),
    ...findKernelDefaults(input, member),
    ...findVersionChanges(input, member),
    ...findImages(input, member),
  ])
  return [
    ...findAdoption(input),
    ...findNetworkFit(input),
    ...findClusterChanges(input),
    ...findNodeMarks(input),
    ...findUpgrade(input),
    ...findFirewall(input),
    ...findAddons(input),
    ...(restore === undefined ? [] : findRestore(input, restore)),
    ...ofHosts,
  ]
}
