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
 * What speaks against the settled cluster before anything is changed: hosts that belong to somebody else,
 * machines that cannot carry k3s, changes that a running cluster cannot take. Of one that is being deleted
 * only the hosts are named that stay as they are.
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
