import { globSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const GUESTS = 'test/lab/guest-*'

/** The named groups of slow tests. Each is a list of glob patterns, without the suffix `.slow.test.ts`. */
export const SLOW_TEST_GROUPS: Readonly<Record<string, readonly string[]>> = {
  simulation: [
    'test/kit/sim/**/*',
    'test/contracts/templates/*',
    'packages/**/{auto-patch,host-loss,move-cluster}',
  ],
  model: ['test/kit/{model,volume-model}/*'],
  crash: ['packages/**/crash', 'test/contracts/step/*'],
  tools: ['test/contracts/*', 'test/docs/*', 'test/page/*', 'scripts/{package,release}/*'],
  postgres: ['test/contracts/store/*'],
  kubernetes: ['test/{kit,contracts}/kubernetes/*'],
  install: [
    'test/lab/{install*,bring-up,released-*,npm,container,state-files,new-certificate,clone,clean-up,lab,main,kinds,sickness,faults,unattended,unsupported-systems,units,private-ca,needrestart,up,up-beside-services,up-fails,agent-update*,update-drover}',
  ],
  ha: [
    'test/lab/{ha-lifecycle,ha-partitions,ha-shrink,grow*,rollback-and-promotion,replace,moved,new-lease,new-router*,remembered-members,standalone,etcd-full,host-loss,coordinator-host-off,application-failover,application-health,template-late-fault,traefik-upgrades}',
    'test/lab/steps/{etcd,etcd-log}',
  ],
  'stand-in': ['test/lab/k3s-*contract'],
  kills: ['test/lab/*kills'],
  backup: [
    'test/contracts/volumes/*',
    'test/lab/{backup*,*restore*,disaster-recovery,recoveries,short-spec,named-losses,*snapshots,schedule,volume*}',
    'test/lab/steps/snapshot-*',
  ],
  lifecycle: [
    'test/lab/{upgrade*,rotate*,adopt*,reboot*,kubeconfig,labels-and-drain,workloads,options,other-systems,page-on-hosts}',
  ],
  firewall: ['test/lab/{firewall*,front-ends,port-matrix,up-firewall}', 'test/lab/steps/firewall*'],
  network: [
    'test/lab/{cloud-networks,cni,flannel,load-balancer,network-check,no-route,segregated,shops*,three-nics,two-sites,wireguard-native,*vip*}',
    'test/lab/steps/route',
  ],
  addons: [
    'test/lab/{addons,bundle,charts,files,image-proxy,os-updates,packages,secrets,two-vms,two-vps*}',
    'test/lab/steps/os-updates',
  ],
  internet: ['test/lab/{first-day,default-backups,lab-internet,test-online,shared-downloads}'],
  walkthroughs: ['test/lab/{walkthrough-*,runbook}'],
  guests: [GUESTS],
}

/** Returns the slow test files that match the patterns, relative to the repository's root. */
export const findSlowTestFiles = (patterns: readonly string[]): string[] =>
  globSync(
    patterns.map((pattern) => `${pattern}.slow.test.ts`),
    { cwd: root, exclude: ['**/node_modules', '**/dist'] },
  ).toSorted()

/** The test files that boot QEMU guests. Software emulation needs every core. */
export const GUEST_TEST_FILES = findSlowTestFiles([GUESTS])

/**
 * Lab test files that must not run in parallel with others. Those without guests cut a host's power at an
 * exact moment, and fail when other lab tests run at the same time.
 */
export const TEST_FILES_RUN_ALONE = [
  ...['ha-kills', 'restore-onto', 'rotate'].map((name) => `test/lab/${name}.slow.test.ts`),
  ...GUEST_TEST_FILES,
]

/** Test files that run together, `parallel` at a time and in this order. */
export type TestStage = { readonly parallel: number; readonly files: readonly string[] }

const stage = (parallel: number, names: readonly string[]): TestStage => ({
  parallel,
  files: names.map((name) => `${name}.slow.test.ts`),
})

/** Stands for the slow files outside the gate whose last pass is the oldest. */
export const OLDEST_FILES = 'the oldest slow files'

/**
 * What `npm run test:release` runs, longest first in each stage. The lab waits for the CPU-bound files,
 * because a starved etcd loses its leader.
 */
export const RELEASE_GATE: readonly TestStage[] = [
  stage(2, [
    'test/kit/sim/every-crash-point/coordinator',
    'test/kit/sim/every-crash-point/power',
    'test/kit/sim/every-crash-point/agent',
    'test/contracts/step/crash',
    'packages/coordinator/src/clusters/reconciler/crash',
    'packages/coordinator/src/app/commands/recovery/crash',
    'test/kit/sim/rollout',
    ...['recoveries', 'fleet-stories', 'advice', 'upkeep', 'evacuation', 'losses'].map(
      (name) => `test/kit/model/${name}`,
    ),
    'test/page/keyboard-flows',
    'packages/coordinator/src/clusters/plans/move-cluster',
    'packages/coordinator/src/health/host-loss/host-loss',
    'packages/coordinator/src/automation/rollouts/kinds/auto-patch',
    'scripts/release/release',
    'scripts/package/npm-folder',
    'scripts/package/make-packages',
    'test/contracts/failover',
    'test/contracts/shared-files',
    'test/contracts/kubernetes/volume-dumps',
    'test/contracts/kubernetes/volume-moves',
    'test/contracts/kubernetes/volume-claims',
    'test/contracts/kubernetes/claim-holders',
    'test/contracts/kubernetes/namespaces',
    'test/contracts/kubernetes/namespace-applications',
    'test/contracts/kubernetes/drain',
    'test/contracts/kubernetes/failover',
    'test/contracts/kubernetes/nodes',
    'test/contracts/kubernetes/applications',
    'test/contracts/kubernetes/addons',
    'test/contracts/kubernetes/kubeconfigs',
    'test/contracts/kubernetes/rehearsal',
    'test/contracts/kubernetes/restored-work',
  ]),
  // Two clusters of a real k3s starve each other on two cores.
  stage((process.env['K3S_BIN'] ?? '') === '' ? 2 : 1, [
    'test/lab/agent-update',
    'test/lab/disaster-recovery',
    'test/lab/install-packages',
    'test/lab/install',
    'test/lab/bring-up',
    'test/lab/upgrade-ha',
    'test/lab/ha-lifecycle',
    'test/lab/ha-restore',
    'test/lab/released-upgrade',
    'test/lab/released-newest',
    'test/lab/steps/firewall-lockouts',
    'test/lab/steps/etcd',
    'test/lab/lab',
  ]),
  stage(1, ['test/lab/guest-quick-start']),
  { parallel: 1, files: [OLDEST_FILES] },
]

/**
 * What `npm run test:online` runs with the official downloads: the contracts, the quick start and the example
 * specs.
 */
export const ONLINE_TEST_FILES = [
  'test/contracts/helm-charts',
  'test/contracts/volumes/restic',
  'test/lab/first-day',
  'test/lab/two-vms',
  'test/lab/two-vps',
  'test/lab/two-vps-workloads',
  'test/lab/ha-vip',
  'test/lab/segregated',
  'test/lab/port-matrix',
  'test/lab/no-route',
  'test/lab/two-sites',
].map((name) => `${name}.slow.test.ts`)
