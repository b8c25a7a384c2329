import { Capability } from '../base/capability.ts'
import type { Json } from '../base/json.ts'
import type { StepKind } from './index.ts'

/** The capability level that a Drover agent needs to run a step. Agents reject unknown steps and parameters. */
export type StepCapability = {
  readonly min: number
  /**
   * Parameters that were added later than the step, by dotted path, each with the capability level it needs.
   * If one is set, the agent must have that level.
   */
  readonly required?: Readonly<Record<string, number>>
  /**
   * Top-level parameters that were added later than the step, each with the capability level it needs. They
   * are left out when the step is sent to an older agent.
   */
  readonly optional?: Readonly<Record<string, number>>
  /** Parameters that became optional later, each with the capability level that it takes to omit it. */
  readonly omitted?: Readonly<Record<string, number>>
}

const BASE: StepCapability = { min: Capability.base }

/** The minimum capability of each step, and of each parameter that was added after its step. */
export const STEP_CAPABILITIES: Readonly<Record<StepKind, StepCapability>> = {
  'folders.link': { min: Capability.otherLayouts },
  'binary.install': BASE,
  'binary.prepare': { min: Capability.upgradePreparation },
  'sysctl.set': BASE,
  // Older Drover agents misread k3s settings, so they must not take over a running k3s. Every plan sets the
  // `running` parameter, which only newer agents support.
  'k3s.adopt': {
    min: Capability.adoption,
    required: {
      running: Capability.exactAdoption,
      files: Capability.completeAdoption,
      reports: Capability.completeAdoption,
      secrets: Capability.completeAdoption,
    },
  },
  'k3s.merge-settings': { min: Capability.completeAdoption },
  'k3s.repair-settings': { min: Capability.exactAdoption },
  'k3s.config': {
    ...BASE,
    required: { files: Capability.specFiles, secrets: Capability.namedSecrets },
    optional: { held: Capability.rotation, ca: Capability.caPinning },
  },
  'route.keep': { ...BASE, required: { always: Capability.standalone } },
  'k3s.start': {
    ...BASE,
    required: {
      restartFor: Capability.driftRepair,
      noWait: Capability.driftRepair,
      keepsBinary: Capability.safeDefaults,
    },
    optional: {
      shared: Capability.sharedSettings,
      certificates: Capability.rotation,
      ca: Capability.caPinning,
      voters: Capability.removalCheck,
    },
  },
  'k3s.rotate': { min: Capability.rotation, required: { 'what.encryption': Capability.anyOption } },
  'k3s.to-etcd': BASE,
  'etcd.promote': BASE,
  'node.drain': {
    ...BASE,
    required: { returns: Capability.upgradeDrain, force: Capability.upgradeDrain },
    optional: { keepReady: Capability.workloadChecks },
  },
  'node.uncordon': { min: Capability.upgradeDrain, required: { always: Capability.reboot } },
  'node.cordon': { min: Capability.reboot },
  'node.declare-off': { min: Capability.outOfService },
  'node.reinstate': { min: Capability.outOfService },
  'host.reboot': { min: Capability.reboot, required: { powerOff: Capability.shutdown } },
  'node.label': { min: Capability.nodeLabels },
  'node.delete': { ...BASE, optional: { longhorn: Capability.workloadChecks } },
  'etcd.remove': BASE,
  'etcd.leave': { min: Capability.addressChange },
  'etcd.stop': { min: Capability.clusterMove },
  'etcd.discard': { min: Capability.driftRepair },
  'etcd.compact': { min: Capability.etcdMaintenance },
  'etcd.defrag': { min: Capability.etcdMaintenance },
  'etcd.disarm': { min: Capability.etcdMaintenance },
  'kubeconfig.read': BASE,
  'kubeconfig.issue': { min: Capability.personalKubeconfigs },
  'kubeconfig.revoke': { min: Capability.personalKubeconfigs },
  'tokens.read': { min: Capability.tokenRecovery },
  'k3s.uninstall': {
    ...BASE,
    required: { keepsBinary: Capability.restoreOntoAgent },
    optional: { rejoins: Capability.roleChange, keptSnapshots: Capability.safeDefaults },
  },
  'k3s.release': { min: Capability.adoption },
  'snapshot.take': BASE,
  'snapshot.copy': BASE,
  'snapshot.delete': BASE,
  'snapshot.tidy': { ...BASE, required: { oldDatastores: Capability.safeDefaults } },
  'snapshot.fetch': { ...BASE, required: { onAgent: Capability.restoreOntoAgent } },
  'copies.store': { min: Capability.backupCopies },
  'copies.read': { min: Capability.backupCopies },
  'archive.read': { min: Capability.backupCopies },
  'release.store': { min: Capability.backupCopies },
  'agent.update': { min: Capability.selfUpdate },
  'agent.rekey': { min: Capability.selfUpdate },
  'backup.drill': { min: Capability.restoreDrills },
  'k3s.restore': {
    ...BASE,
    required: { fromLog: Capability.clusterMove, stopsPods: Capability.workingRestores },
  },
  'k3s.set-aside': { ...BASE, required: { stopsPods: Capability.workingRestores } },
  'k3s.stop-pods': { min: Capability.workingRestores },
  'schedule.set': BASE,
  'manifests.set': {
    min: Capability.addons,
    required: { secrets: Capability.namedSecrets, 'files.secrets': Capability.namedSecrets },
  },
  'vip.set': { min: Capability.addons },
  'packages.install': { min: Capability.addons, optional: { clonedInitiator: Capability.anyChart } },
  'packages.add': { min: Capability.everydayHosts },
  'packages.upgrade': { min: Capability.osUpdates },
  'chart.restart': { min: Capability.anyChart },
  'chart.rollback': { min: Capability.anyChart },
  'firewall.stage': {
    ...BASE,
    required: {
      'ruleset.outside': Capability.firewallInterfaces,
      'ruleset.vrrp': Capability.addons,
      'ruleset.routed': Capability.otherCni,
      'ruleset.protocols': Capability.otherCni,
      'ruleset.plannedNetworks': Capability.movingAdmins,
      'ruleset.nodeInterface': Capability.unknownInterfaces,
      'ruleset.localNames': Capability.everydayHosts,
    },
  },
  'firewall.commit': BASE,
  'firewall.members': BASE,
  'firewall.remove': BASE,
  'firewall.replace': { min: Capability.firewallInterfaces },
  'volume.backup': {
    min: Capability.volumeBackups,
    required: {
      pass: Capability.volumeMoves,
      pause: Capability.pausedBackups,
      omit: Capability.pausedBackups,
      'source.mount': Capability.mountedVolumes,
    },
  },
  'volume.copy': {
    min: Capability.volumeBackups,
    required: { 'copy.records': Capability.recoveries },
    optional: { restic: Capability.volumeMoves },
  },
  'volume.drill': { min: Capability.volumeBackups },
  'volume.restore': {
    min: Capability.volumeBackups,
    required: { pass: Capability.volumeMoves, provisioned: Capability.mountedVolumes },
    omitted: { restic: Capability.recoveries },
  },
  'volume.bind': {
    min: Capability.volumeBackups,
    required: { moves: Capability.volumeMoves, provisioned: Capability.mountedVolumes },
    optional: { manifest: Capability.workingRestores },
  },
  'volume.load': {
    min: Capability.volumeBackups,
    required: { isolated: Capability.workingRestores, provisioned: Capability.mountedVolumes },
  },
  'volume.rebind': { min: Capability.workingRestores },
  'volume.mount': { min: Capability.mountedVolumes },
  'volume.unmount': { min: Capability.mountedVolumes },
  'workload.stop': { min: Capability.volumeBackups, required: { volume: Capability.volumeMoves } },
  'workload.start': { min: Capability.volumeBackups, required: { volume: Capability.volumeMoves } },
}

type Step = { readonly kind: StepKind; readonly params: unknown }

/**
 * Reads a parameter by its dotted path. The last segment may be a value instead of a key, and then matches
 * only if the parameter has that value.
 */
const valueAt = (params: unknown, path: string): unknown =>
  path
    .split('.')
    .reduce(
      (value, key) => (value === key ? value : (value as Record<string, unknown> | undefined)?.[key]),
      params,
    )

/** The capability that an agent needs to run a step with these parameters. */
export const requiredCapability = ({ kind, params }: Step): number => {
  const { min, required = {}, omitted = {} } = STEP_CAPABILITIES[kind]
  const used = Object.entries(required).filter(([path]) => valueAt(params, path) !== undefined)
  const absent = Object.entries(omitted).filter(([path]) => valueAt(params, path) === undefined)
  return Math.max(min, ...[...used, ...absent].map(([, capability]) => capability))
}

/** The parameters of a step without the optional ones that an agent of this capability doesn't know. */
export const paramsForAgent = ({ kind, params }: Step, capability: number): Json => {
  const { optional = {} } = STEP_CAPABILITIES[kind]
  const entries = Object.entries(params as Record<string, Json>)
  return Object.fromEntries(entries.filter(([name]) => (optional[name] ?? 0) <= capability))
}
