import type { StepKind } from '@drover/protocol'
import { binaryInstall } from './binary-install.ts'
import { etcdLeave } from './etcd-leave.ts'
import { etcdPromote } from './etcd-promote.ts'
import { etcdRemove } from './etcd-remove.ts'
import { firewallCommit } from './firewall-commit.ts'
import { firewallMembers } from './firewall-members.ts'
import { firewallRemove } from './firewall-remove.ts'
import { firewallReplace } from './firewall-replace.ts'
import { firewallStage } from './firewall-stage.ts'
import { k3sAdopt } from './k3s-adopt.ts'
import { k3sConfig } from './k3s-config.ts'
import { k3sRelease } from './k3s-release.ts'
import { k3sRepairSettings } from './k3s-repair-settings.ts'
import { k3sRestore } from './k3s-restore.ts'
import { k3sSetAside } from './k3s-set-aside.ts'
import { k3sRotate } from './k3s-rotate.ts'
import { k3sStart } from './k3s-start.ts'
import { k3sToEtcd } from './k3s-to-etcd.ts'
import { k3sUninstall } from './k3s-uninstall.ts'
import { tokensRead } from './tokens-read.ts'
import { kubeconfigRead } from './kubeconfig-read.ts'
import { manifestsSet } from './manifests-set.ts'
import { nodeDelete } from './node-delete.ts'
import { nodeDrain } from './node-drain.ts'
import { nodeLabel } from './node-label.ts'
import { nodeUncordon } from './node-uncordon.ts'
import { routeKeep } from './route-keep.ts'
import { snapshotCopy } from './snapshot-copy.ts'
import { snapshotDelete } from './snapshot-delete.ts'
import { snapshotFetch } from './snapshot-fetch.ts'
import { snapshotTake } from './snapshot-take.ts'
import { snapshotTidy } from './snapshot-tidy.ts'
import { scheduleSet } from './schedule-set.ts'
import type { StepModule } from './shared/step.ts'
import { sysctlSet } from './sysctl-set.ts'
import { packagesInstall } from './packages-install.ts'
import { vipSet } from './vip-set.ts'

/** The implementation of every step kind. */
const STEP_MODULES = {
  'binary.install': binaryInstall,
  'sysctl.set': sysctlSet,
  'k3s.adopt': k3sAdopt,
  'k3s.config': k3sConfig,
  'route.keep': routeKeep,
  'k3s.start': k3sStart,
  'k3s.rotate': k3sRotate,
  'k3s.to-etcd': k3sToEtcd,
  'etcd.promote': etcdPromote,
  'node.drain': nodeDrain,
  'node.uncordon': nodeUncordon,
  'node.label': nodeLabel,
  'node.delete': nodeDelete,
  'etcd.remove': etcdRemove,
  'etcd.leave': etcdLeave,
  'kubeconfig.read': kubeconfigRead,
  'tokens.read': tokensRead,
  'k3s.uninstall': k3sUninstall,
  'k3s.release': k3sRelease,
  'k3s.repair-settings': k3sRepairSettings,
  'snapshot.take': snapshotTake,
  'snapshot.copy': snapshotCopy,
  'snapshot.delete': snapshotDelete,
  'snapshot.tidy': snapshotTidy,
  'snapshot.fetch': snapshotFetch,
  'k3s.restore': k3sRestore,
  'k3s.set-aside': k3sSetAside,
  'schedule.set': scheduleSet,
  'manifests.set': manifestsSet,
  'vip.set': vipSet,
  'packages.install': packagesInstall,
  'firewall.stage': firewallStage,
  'firewall.commit': firewallCommit,
  'firewall.members': firewallMembers,
  'firewall.remove': firewallRemove,
  'firewall.replace': firewallReplace,
} as const satisfies { [K in StepKind]: StepModule<K> }

/**
 * Returns the module for a step kind. The cast is safe because an order's params were validated against its
 * kind.
 */
export const stepModuleOf = (kind: StepKind): StepModule<StepKind> =>
  STEP_MODULES[kind] as unknown as StepModule<StepKind>
