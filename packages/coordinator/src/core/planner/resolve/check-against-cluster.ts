import type { Finding, ResolvedConfig } from '@drover/protocol'
import { checkNodeNetwork } from './network/kept-node.ts'
import { checkAddressChanges, checkMovedNetworks } from '../membership/check-address-changes.ts'
import { checkVpnConflicts } from './network/check-vpn.ts'
import { checkNothingToAdopt } from '../adoption/resolve-adoption.ts'
import { checkFirewallPortChanges } from '../firewall/check-ports.ts'
import { checkAdminsInHostNetwork } from '../firewall/check-admin-access.ts'
import { checkChartChanges } from '../addons/check-chart-changes.ts'
import { checkAddonChanges, checkRemovedAddons } from '../addons/check-addon-changes.ts'
import { checkVersionSupport } from '../upgrade/check-version-support.ts'
import { checkLeavingHosts } from '../membership/check-leaving-hosts.ts'
import { checkServerSet } from './check-server-set.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { checkAnnouncedAddresses, checkVipUsable } from '../vip/check-vip.ts'
import { checkCniChange } from '../cni/other-cni.ts'
import { withTargetRoles } from '../cluster-state/role-changes.ts'
import { checkStrayMembers } from '../membership/check-stray-members.ts'

/** Checks the resolved config against what the cluster runs now. */
export const checkAgainstCluster = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => [
  ...checkNothingToAdopt(input, resolved),
  ...checkServerSet(input, withTargetRoles(resolved)),
  ...checkMovedNetworks(input, resolved),
  ...checkNodeNetwork(input, resolved),
  ...checkAddressChanges(input, resolved),
  ...checkVpnConflicts(input, resolved),
  ...checkVipUsable(input, withTargetRoles(resolved)),
  ...checkAnnouncedAddresses(input, resolved),
  ...checkAddonChanges(input),
  ...checkVersionSupport(input),
  ...checkFirewallPortChanges(input, resolved),
  ...checkAdminsInHostNetwork(input, resolved),
  ...checkCniChange(input),
  ...checkLeavingHosts(input, resolved),
  ...checkStrayMembers(input, resolved),
  ...checkRemovedAddons(input),
  ...checkChartChanges(input),
]
