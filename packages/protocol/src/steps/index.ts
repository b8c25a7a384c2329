import type * as z from 'zod'
import { binaryPrepareStep } from './k3s/binary-prepare.ts'
import { packagesAddStep } from './packages/packages-add.ts'
import { agentRekeyStep } from './self-update/agent-rekey.ts'
import { agentUpdateStep } from './self-update/agent-update.ts'
import { copiesStoreStep } from './backups/copies-store.ts'
import { copiesReadStep } from './backups/copies-read.ts'
import { archiveReadStep } from './backups/archive-read.ts'
import { releaseStoreStep } from './backups/release-store.ts'
import { backupDrillStep } from './backups/backup-drill.ts'
import { namespaceReadStep, namespaceRestoreStep } from './backups/namespace-restore.ts'
import { binaryInstallStep } from './k3s/binary-install.ts'
import { etcdStopStep } from './etcd/etcd-stop.ts'
import { etcdLeaveStep } from './etcd/etcd-leave.ts'
import { etcdPromoteStep } from './etcd/etcd-promote.ts'
import { etcdRemoveStep } from './etcd/etcd-remove.ts'
import { etcdCompactStep, etcdDefragStep, etcdDisarmStep } from './etcd/etcd-upkeep.ts'
import { foldersLinkStep } from './k3s/folders-link.ts'
import { firewallCommitStep } from './network/firewall-commit.ts'
import { firewallMembersStep } from './network/firewall-members.ts'
import { firewallRemoveStep } from './network/firewall-remove.ts'
import { firewallReplaceStep } from './network/firewall-replace.ts'
import { firewallStageStep } from './network/firewall-stage.ts'
import { k3sAdoptStep } from './k3s/k3s-adopt.ts'
import { k3sConfigStep } from './k3s/k3s-config.ts'
import { k3sReleaseStep } from './k3s/k3s-release.ts'
import { k3sMergeSettingsStep } from './k3s/k3s-merge-settings.ts'
import { k3sRestoreStep } from './k3s/k3s-restore.ts'
import { k3sSetAsideStep } from './k3s/k3s-set-aside.ts'
import { k3sRotateStep } from './k3s/k3s-rotate.ts'
import { k3sStartStep } from './k3s/k3s-start.ts'
import { k3sStopPodsStep } from './k3s/k3s-stop-pods.ts'
import { k3sToEtcdStep } from './k3s/k3s-to-etcd.ts'
import { k3sUninstallStep } from './k3s/k3s-uninstall.ts'
import { kubeconfigIssueStep } from './kubernetes/kubeconfig-issue.ts'
import { kubeconfigReadStep } from './kubernetes/kubeconfig-read.ts'
import { kubeconfigRevokeStep } from './kubernetes/kubeconfig-revoke.ts'
import { manifestsSetStep } from './addons/manifests-set.ts'
import { hostRebootStep } from './host-reboot.ts'
import { nodeCordonStep } from './kubernetes/node-cordon.ts'
import { nodeDeclareOffStep } from './kubernetes/node-declare-off.ts'
import { nodeReinstateStep } from './kubernetes/node-reinstate.ts'
import { nodeDeleteStep } from './kubernetes/node-delete.ts'
import { nodeDrainStep } from './kubernetes/node-drain.ts'
import { nodeLabelStep } from './kubernetes/node-label.ts'
import { chartRestartStep } from './addons/chart-restart.ts'
import { chartRollbackStep } from './addons/chart-rollback.ts'
import { volumeKeepStep } from './addons/volume-keep.ts'
import { nodeUncordonStep } from './kubernetes/node-uncordon.ts'
import { sysctlSetStep } from './sysctl-set.ts'
import { packagesInstallStep } from './packages/packages-install.ts'
import { packagesUpgradeStep } from './packages/packages-upgrade.ts'
import { tokensReadStep } from './k3s/tokens-read.ts'
import { vipSetStep } from './network/vip-set.ts'
import { ensureDefaultRouteStep } from './network/route-keep.ts'
import { snapshotCopyStep } from './backups/snapshot-copy.ts'
import { snapshotDeleteStep } from './backups/snapshot-delete.ts'
import { snapshotFetchStep } from './backups/snapshot-fetch.ts'
import { snapshotTakeStep } from './backups/snapshot-take.ts'
import { snapshotTidyStep } from './backups/snapshot-tidy.ts'
import { scheduleSetStep } from './backups/schedule-set.ts'
import { etcdDiscardStep } from './etcd/etcd-discard.ts'
import {
  volumeBackupStep,
  volumeCopyStep,
  volumeDrillStep,
  workloadStartStep,
  workloadStopStep,
} from './volumes/volume-backups.ts'
import { volumeRestoreFileStep } from './volumes/volume-restore-file.ts'
import {
  volumeBindStep,
  volumeLoadStep,
  volumeMountStep,
  volumeRebindStep,
  volumeRestoreStep,
  volumeUnmountStep,
} from './volumes/volume-restore.ts'

/** The catalogue of steps. The wire format, agent registry, docs and contract tests are all derived from it. */
export const STEPS = {
  'folders.link': foldersLinkStep,
  'binary.install': binaryInstallStep,
  'binary.prepare': binaryPrepareStep,
  'sysctl.set': sysctlSetStep,
  'k3s.adopt': k3sAdoptStep,
  'k3s.config': k3sConfigStep,
  'route.keep': ensureDefaultRouteStep,
  'k3s.start': k3sStartStep,
  'k3s.rotate': k3sRotateStep,
  'k3s.to-etcd': k3sToEtcdStep,
  'etcd.promote': etcdPromoteStep,
  'node.drain': nodeDrainStep,
  'node.uncordon': nodeUncordonStep,
  'node.cordon': nodeCordonStep,
  'node.declare-off': nodeDeclareOffStep,
  'node.reinstate': nodeReinstateStep,
  'host.reboot': hostRebootStep,
  'node.label': nodeLabelStep,
  'node.delete': nodeDeleteStep,
  'etcd.remove': etcdRemoveStep,
  'etcd.leave': etcdLeaveStep,
  'etcd.stop': etcdStopStep,
  'kubeconfig.read': kubeconfigReadStep,
  'k3s.uninstall': k3sUninstallStep,
  'k3s.release': k3sReleaseStep,
  'k3s.merge-settings': k3sMergeSettingsStep,
  'snapshot.take': snapshotTakeStep,
  'snapshot.copy': snapshotCopyStep,
  'snapshot.delete': snapshotDeleteStep,
  'snapshot.tidy': snapshotTidyStep,
  'snapshot.fetch': snapshotFetchStep,
  'k3s.restore': k3sRestoreStep,
  'k3s.set-aside': k3sSetAsideStep,
  'k3s.stop-pods': k3sStopPodsStep,
  'schedule.set': scheduleSetStep,
  'manifests.set': manifestsSetStep,
  'vip.set': vipSetStep,
  'packages.install': packagesInstallStep,
  'packages.add': packagesAddStep,
  'packages.upgrade': packagesUpgradeStep,
  'chart.restart': chartRestartStep,
  'chart.rollback': chartRollbackStep,
  'firewall.stage': firewallStageStep,
  'firewall.commit': firewallCommitStep,
  'firewall.members': firewallMembersStep,
  'firewall.remove': firewallRemoveStep,
  'firewall.replace': firewallReplaceStep,
  'tokens.read': tokensReadStep,
  'etcd.discard': etcdDiscardStep,
  'etcd.compact': etcdCompactStep,
  'etcd.defrag': etcdDefragStep,
  'etcd.disarm': etcdDisarmStep,
  'copies.store': copiesStoreStep,
  'copies.read': copiesReadStep,
  'archive.read': archiveReadStep,
  'release.store': releaseStoreStep,
  'agent.update': agentUpdateStep,
  'agent.rekey': agentRekeyStep,
  'backup.drill': backupDrillStep,
  'namespace.read': namespaceReadStep,
  'namespace.restore': namespaceRestoreStep,
  'kubeconfig.issue': kubeconfigIssueStep,
  'kubeconfig.revoke': kubeconfigRevokeStep,
  'volume.keep': volumeKeepStep,
  'volume.backup': volumeBackupStep,
  'volume.copy': volumeCopyStep,
  'volume.restore-file': volumeRestoreFileStep,
  'volume.drill': volumeDrillStep,
  'volume.restore': volumeRestoreStep,
  'volume.bind': volumeBindStep,
  'volume.load': volumeLoadStep,
  'volume.rebind': volumeRebindStep,
  'volume.mount': volumeMountStep,
  'volume.unmount': volumeUnmountStep,
  'workload.stop': workloadStopStep,
  'workload.start': workloadStartStep,
} as const

/** The kind of a step, such as `k3s.start`. */
export type StepKind = keyof typeof STEPS
export type StepParams<K extends StepKind> = z.infer<(typeof STEPS)[K]['params']>
export type StepResult<K extends StepKind> = z.infer<(typeof STEPS)[K]['result']>

export const isStepKind = (kind: string): kind is StepKind => Object.hasOwn(STEPS, kind)
