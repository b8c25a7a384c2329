import type { PlannerInput, Rule } from '@drover/protocol'
import { deletionRequestOf, isRestoring, isSnapshotRestored } from './requests.ts'
import { adoptExistingK3s } from './adoption/adopt-existing.ts'
import { awaitQuorum } from './membership/await-quorum.ts'
import { removeUnstartedHosts } from './membership/remove-unstarted-hosts.ts'
import { changeRoles } from './membership/change-roles.ts'
import { raiseEtcdQuota, serversAwaitingQuota } from './etcd/raise-quota.ts'
import { commitFirewall } from './firewall/commit-firewall.ts'
import { deleteSnapshots } from './snapshots/delete-snapshots.ts'
import { deleteStaleNodes } from './restore/delete-stale-nodes.ts'
import { migrateToEtcd } from './membership/migrate-to-etcd.ts'
import { installBinary } from './host-setup/install-binary.ts'
import { installPackages } from './addons/install-packages.ts'
import { joinServers } from './membership/join-servers.ts'
import { ensureDefaultRoute } from './host-setup/ensure-default-route.ts'
import { labelNodes } from './host-setup/label-nodes.ts'
import { rejoinAfterAddressChange } from './membership/rejoin-after-address-change.ts'
import { removeFirewall } from './firewall/remove-firewall.ts'
import { removeLostHosts } from './membership/replace-host-remove-lost.ts'
import { cleanUpReturnedAgents, cleanUpReturnedServer, removeMembers } from './membership/remove-members.ts'
import { hasSettingsToMerge, mergeKeptSettings } from './adoption/merge-kept-settings.ts'
import { replaceFirewallFrontEnd } from './firewall/replace-front-end.ts'
import { restartOutdatedK3s } from './host-setup/restart-changed.ts'
import { rotateDatastoreCredential } from './rotation/rotate-datastore.ts'
import { deleteClusterRule } from './membership/delete-cluster.ts'
import { serveKubeconfig } from './membership/serve-kubeconfig.ts'
import { moveCluster } from './restore/move-cluster.ts'
import { rebindClaims } from './restore/rebind-claims.ts'
import { restoreSnapshotRule } from './restore/restore-snapshot.ts'
import { stopPreRestoreMembers } from './restore/set-aside-old-members.ts'
import { stopPreRestoreAgents } from './restore/stop-old-pods.ts'
import { setEarlyManifests, setManifests } from './addons/set-manifests.ts'
import { setSnapshotSchedule } from './snapshots/set-schedule.ts'
import { setSysctls } from './host-setup/set-sysctls.ts'
import { setVip } from './vip/set-vip.ts'
import { snapshotAfterMigration } from './snapshots/snapshot-after-migration.ts'
import { snapshotBeforeChange } from './snapshots/snapshot-before-change.ts'
import { stageFirewall } from './firewall/stage-firewall.ts'
import { startAgents } from './membership/start-agents.ts'
import { startFirstServer } from './membership/start-first-server.ts'
import { takeSnapshots } from './snapshots/take-snapshots.ts'
import { uncordonUpgraded } from './upgrade/uncordon-upgraded.ts'
import { updateOs } from './os-updates/update-os.ts'
import { updateFirewallMembers } from './firewall/update-firewall-members.ts'
import { writeConfig } from './host-setup/write-config.ts'
import { isAwaitingAdoptedTokens, membersToAdopt } from './cluster-state/adoption-state.ts'
import { awaitRecheck } from './drift/await-recheck.ts'
import { serversWipedBeyondRepair } from './drift/check-drift.ts'

/**
 * The planner rules, in the order they run. A rule with unfinished work holds back the disruptive actions of
 * the rules below it, unless either rule is marked independent.
 */
const RULES: readonly Rule[] = [
  // Delete or restore the cluster, and move aside data from before a restore.
  deleteClusterRule,
  restoreSnapshotRule,
  stopPreRestoreMembers,
  stopPreRestoreAgents,
  // Prepare each host and set up its firewall.
  installBinary,
  setSysctls,
  writeConfig,
  setEarlyManifests,
  ensureDefaultRoute,
  setVip,
  stageFirewall,
  commitFirewall,
  updateFirewallMembers,
  replaceFirewallFrontEnd,
  removeFirewall,
  // Start k3s, provided etcd has quorum: the first server, the other servers one by one, then the agents.
  awaitQuorum,
  removeLostHosts,
  rejoinAfterAddressChange,
  removeUnstartedHosts,
  startFirstServer,
  rebindClaims,
  deleteStaleNodes,
  migrateToEtcd,
  snapshotAfterMigration,
  joinServers,
  startAgents,
  // Update running hosts, and remove the hosts that are no longer in the spec.
  uncordonUpgraded,
  labelNodes,
  snapshotBeforeChange,
  rotateDatastoreCredential,
  restartOutdatedK3s,
  awaitRecheck,
  changeRoles,
  cleanUpReturnedServer,
  cleanUpReturnedAgents,
  removeMembers,
  // Install add-ons, one at a time.
  installPackages,
  setManifests,
  // Install OS updates, once everything above is done.
  updateOs,
  // Snapshots and user requests.
  setSnapshotSchedule,
  takeSnapshots,
  deleteSnapshots,
  serveKubeconfig,
]

/** These wait for the goal, because they download something or change the whole cluster. */
const GOAL_RULES: readonly Rule[] = [
  removeFirewall,
  migrateToEtcd,
  snapshotAfterMigration,
  rotateDatastoreCredential,
  installPackages,
  setManifests,
  updateOs,
]

/** Returns the rules that bring a cluster to its spec, or during upkeep to its record. */
export const usualRulesFor = (input: PlannerInput): readonly Rule[] =>
  input.upkeepHosts === undefined ? RULES : RULES.filter((rule) => !GOAL_RULES.includes(rule))

/**
 * Returns the only rules that run during a deletion, an adoption, the snapshot phase of a restore and the
 * like, or null. No rule runs until an adopted cluster's tokens are stored.
 */
export const exclusiveRulesFor = (input: PlannerInput): readonly Rule[] | null => {
  if (deletionRequestOf(input) !== undefined) return [deleteClusterRule]
  if (isAwaitingAdoptedTokens(input)) return []
  // Nothing is installed or started for a cluster that needs a restore, so that k3s can't create an empty one.
  if (serversWipedBeyondRepair(input).length > 0) return [takeSnapshots, deleteSnapshots, serveKubeconfig]
  const pending = membersToAdopt(input)
  if (pending.some(({ id }) => id === input.resolved.seed)) return [adoptExistingK3s]
  // Schedule snapshots even while other hosts remain to be adopted, because an offline host can delay that
  // for a long time.
  if (pending.length > 0) return [adoptExistingK3s, setSnapshotSchedule, takeSnapshots]
  if (isRestoring(input) && !isSnapshotRestored(input)) return [restoreSnapshotRule, moveCluster]
  // The other rules would wait for the API, which can't come up until the etcd quota is raised.
  if (serversAwaitingQuota(input).length > 0) return [raiseEtcdQuota, takeSnapshots, serveKubeconfig]
  return hasSettingsToMerge(input) ? [mergeKeptSettings, takeSnapshots, serveKubeconfig] : null
}
