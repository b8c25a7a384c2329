import type * as z from 'zod'
import { agentRekeyStep } from './agent-rekey.ts'
import { agentUpdateStep } from './agent-update.ts'
import { copiesStoreStep } from './copies-store.ts'
import { copiesReadStep } from './copies-read.ts'
import { archiveReadStep } from './archive-read.ts'
import { releaseStoreStep } from './release-store.ts'
import { backupDrillStep } from './backup-drill.ts'
import { binaryInstallStep } from './binary-install.ts'
import { etcdStopStep } from './etcd-stop.ts'
import { etcdLeaveStep } from './etcd-leave.ts'
import { etcdPromoteStep } from './etcd-promote.ts'
import { etcdRemoveStep } from './etcd-remove.ts'
import { etcdCompactStep, etcdDefragStep, etcdDisarmStep } from './etcd-upkeep.ts'
import { foldersLinkStep } from './folders-link.ts'
import { firewallCommitStep } from './firewall-commit.ts'
import { firewallMembersStep } from './firewall-members.ts'
import { firewallRemoveStep } from './firewall-remove.ts'
import { firewallReplaceStep } from './firewall-replace.ts'
import { firewallStageStep } from './firewall-stage.ts'
import { k3sAdoptStep } from './k3s-adopt.ts'
import { k3sConfigStep } from './k3s-config.ts'
import { k3sReleaseStep } from './k3s-release.ts'
import { k3sMergeSettingsStep } from './k3s-merge-settings.ts'
import { k3sRepairSettingsStep } from './k3s-repair-settings.ts'
import { k3sRestoreStep } from './k3s-restore.ts'
import { k3sSetAsideStep } from './k3s-set-aside.ts'
import { k3sRotateStep } from './k3s-rotate.ts'
import { k3sStartStep } from './k3s-start.ts'
import { k3sToEtcdStep } from './k3s-to-etcd.ts'
import { k3sUninstallStep } from './k3s-uninstall.ts'
import { kubeconfigIssueStep } from './kubeconfig-issue.ts'
import { kubeconfigReadStep } from './kubeconfig-read.ts'
import { kubeconfigRevokeStep } from './kubeconfig-revoke.ts'
import { manifestsSetStep } from './manifests-set.ts'
import { hostRebootStep } from './host-reboot.ts'
import { nodeCordonStep } from './node-cordon.ts'
import { nodeDeclareOffStep } from './node-declare-off.ts'
import { nodeReinstateStep } from './node-reinstate.ts'
import { nodeDeleteStep } from './node-delete.ts'
import { nodeDrainStep } from './node-drain.ts'
import { nodeLabelStep } from './node-label.ts'
import { chartRestartStep } from './chart-restart.ts'
import { chartRollbackStep } from './chart-rollback.ts'
import { nodeUncordonStep } from './node-uncordon.ts'
import { sysctlSetStep } from './sysctl-set.ts'
import { packagesInstallStep } from './packages-install.ts'
import { packagesUpgradeStep } from './packages-upgrade.ts'
import { tokensReadStep } from './tokens-read.ts'
import { vipSetStep } from './vip-set.ts'
import { ensureDefaultRouteStep } from './route-keep.ts'
import { snapshotCopyStep } from './snapshot-copy.ts'
import { snapshotDeleteStep } from './snapshot-delete.ts'
import { snapshotFetchStep } from './snapshot-fetch.ts'
import { snapshotTakeStep } from './snapshot-take.ts'
import { snapshotTidyStep } from './snapshot-tidy.ts'
import { scheduleSetStep } from './schedule-set.ts'
import { etcdDiscardStep } from './etcd-discard.ts'
import {
  volumeBackupStep,
  volumeCopyStep,
  volumeDrillStep,
  workloadStartStep,
  workloadStopStep,
} from './volume-backups.ts'
import { volumeBindStep, volumeLoadStep, volumeRestoreStep } from './volume-restore.ts'

/** The catalogue of steps. The wire format, agent registry, docs and contract tests are all derived from it. */
export const STEPS = {
  'folders.link': foldersLinkStep,
  'binary.install': binaryInstallStep,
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
  'k3s.repair-settings': k3sRepairSettingsStep,
  'snapshot.take': snapshotTakeStep,
  'snapshot.copy': snapshotCopyStep,
  'snapshot.delete': snapshotDeleteStep,
  'snapshot.tidy': snapshotTidyStep,
  'snapshot.fetch': snapshotFetchStep,
  'k3s.restore': k3sRestoreStep,
  'k3s.set-aside': k3sSetAsideStep,
  'schedule.set': scheduleSetStep,
  'manifests.set': manifestsSetStep,
  'vip.set': vipSetStep,
  'packages.install': packagesInstallStep,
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
  'kubeconfig.issue': kubeconfigIssueStep,
  'kubeconfig.revoke': kubeconfigRevokeStep,
  'volume.backup': volumeBackupStep,
  'volume.copy': volumeCopyStep,
  'volume.drill': volumeDrillStep,
  'volume.restore': volumeRestoreStep,
  'volume.bind': volumeBindStep,
  'volume.load': volumeLoadStep,
  'workload.stop': workloadStopStep,
  'workload.start': workloadStartStep,
} as const

/** The kind of a step, such as `k3s.start`. */
export type StepKind = keyof typeof STEPS
export type StepParams<K extends StepKind> = z.infer<(typeof STEPS)[K]['params']>
export type StepResult<K extends StepKind> = z.infer<(typeof STEPS)[K]['result']>

export const isStepKind = (kind: string): kind is StepKind => Object.hasOwn(STEPS, kind)
