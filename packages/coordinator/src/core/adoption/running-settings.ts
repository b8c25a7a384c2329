import { type ConfigValue, ConfigValueSchema, type ExistingK3s, type K3sConfig } from '@drover/protocol'
import { SECRET_OF_OPTION } from '@drover/protocol/files'
import {
  nodeAddressesOf,
  effectiveK3sSettings,
  flagsWithSecretReferences,
  type K3sFlagValues,
  configToFlags,
  type K3sHostDefaults,
  UNCOMPARED_FLAGS,
} from './effective-settings.ts'
import { hasK3sSnapshots, withoutSnapshotFlags } from './snapshot-settings.ts'

/*
 * Adopting a running cluster must not change how k3s runs. Drover writes two config files: one generated from
 * the spec, and 60-adopted.yaml, which overrides it to preserve the running settings that the spec doesn't
 * reproduce. This module compares their combined effect with the running settings, and reports whatever still
 * differs.
 */

/** The k3s running on one host, and the config drop-in that the spec would give it. */
type SettingsComparisonInput = {
  readonly existing: ExistingK3s
  readonly wanted: K3sConfig
  /** The interface of the default route, which flannel uses unless a flag names another. */
  readonly defaultInterface: string | null
  /** The API URLs of the cluster's servers at their node addresses. */
  readonly serverUrls: readonly string[]
}

/** A k3s setting whose value will differ at the next start. An empty list means that it isn't set. */
export type SettingChange = {
  readonly flag: string
  readonly from: readonly string[]
  readonly to: readonly string[]
}

/** How k3s's settings after adoption differ from the running ones. */
export type SettingsDiff = {
  /** Running settings to preserve, which are written to the k3s config file 60-adopted.yaml. */
  readonly kept: K3sConfig
  /** Harmless changes, which are listed in the plan for approval. */
  readonly listed: readonly SettingChange[]
  /** Settings that the spec would change; they stop the adoption. */
  readonly conflicts: readonly string[]
  /** Settings whose values can't be written to Drover's config files. They also stop the adoption. */
  readonly unwritable: readonly string[]
  /** True if a dual-stack host would start with only one address, which makes k3s exit. */
  readonly lacksSecondAddress: boolean
}

/**
 * Flags whose values Drover generates itself. Since the spec doesn't ask for those values, the running ones
 * are kept.
 */
const GENERATED_FLAGS: readonly string[] = [
  'advertise-address',
  'etcd-arg',
  'flannel-iface',
  'node-ip',
  'server',
  'tls-san',
  'write-kubeconfig-mode',
]

/**
 * Returns the flags to compare. The snapshot flags are left out unless the spec keeps k3s's own snapshots,
 * because the change to Drover's snapshots is reported separately.
 */
const comparableFlags = (flags: K3sFlagValues, wanted: K3sConfig): K3sFlagValues =>
  Object.fromEntries(
    Object.entries(hasK3sSnapshots(wanted) ? flags : withoutSnapshotFlags(flags))
      .filter(([flag]) => !UNCOMPARED_FLAGS.test(flag))
      .map(([flag, values]) => [flag, Object.hasOwn(SECRET_OF_OPTION, flag) ? ['********'] : values]),
  )

const changesBetween = (now: K3sFlagValues, next: K3sFlagValues): readonly SettingChange[] =>
  Object.keys({ ...now, ...next })
    .toSorted()
    .map((flag) => ({ flag, from: now[flag] ?? [], to: next[flag] ?? [] }))
    .filter(({ from, to }) => from.join('\n') !== to.join('\n'))

/** Returns undefined if unknown: a k3s agent has no `cluster-cidr` flag, and its Node may have no pod range. */
const isDualStack = ({ dualStack, role, flags }: ExistingK3s): boolean | undefined =>
  role === 'server' ? (flags['cluster-cidr']?.length ?? 1) > 1 : dualStack

const isHarmless = (
  { flag, from, to }: SettingChange,
  { existing, serverUrls, defaultInterface }: SettingsComparisonInput,
): boolean => {
  const isDerived = existing.flags[flag] === undefined
  if (flag === 'tls-san') return from.every((name) => to.includes(name))
  // On a server, the `server` flag may change: servers reach each other at their node addresses anyway, and a
  // restore must be able to change the flag.
  if (flag === 'server') return existing.role === 'server' || serverUrls.includes(from.join())
  if (flag === 'flannel-iface') return isDerived && defaultInterface === null
  // Dropping an auto-detected second node IP is harmless in a single-stack cluster, which doesn't use it. An
  // address from SLAAC may not last anyway.
  return flag === 'node-ip' && isDerived && isDualStack(existing) === false && to.join() === existing.ip
}

/**
 * Returns the values that preserve a setting's running value, or undefined if the spec asks for a different
 * one.
 */
const valuesToKeep = (
  { flag, from, to }: SettingChange,
  { existing, wanted }: SettingsComparisonInput,
): readonly string[] | undefined => {
  const given = existing.flags[flag]
  if (wanted[flag] === undefined) return given
  // The spec has only some entries of the running list. A later config file replaces the entire list, so all
  // running entries are kept.
  if (to.length < from.length && to.every((value) => from.includes(value))) return given ?? from
  if (!GENERATED_FLAGS.includes(flag)) return undefined
  return given ?? (flag === 'etcd-arg' || from.length === 0 ? undefined : from)
}

const asValue = (values: readonly string[]): ConfigValue =>
  values.length === 1 ? values.join() : [...values]

const isWritable = (values: readonly string[]): boolean =>
  !values.includes('********') && ConfigValueSchema.safeParse(asValue(values)).success

/** Decides what 60-adopted.yaml keeps, and compares k3s's next start with the settings that it runs with. */
export const compareK3sSettings = (compared: SettingsComparisonInput): SettingsDiff => {
  const { existing, wanted, defaultInterface: iface } = compared
  const host: K3sHostDefaults = {
    role: existing.role,
    name: existing.node,
    ips: nodeAddressesOf(existing),
    iface,
  }
  // Compare using the Node's actual name, which already reflects `node-name` and `with-node-id`. The name is
  // validated elsewhere.
  const settingsOf = (flags: K3sFlagValues): K3sFlagValues =>
    effectiveK3sSettings({ ...comparableFlags(flags, wanted), 'node-name': [existing.node] }, host)
  const running = settingsOf(flagsWithSecretReferences(existing))
  const outsideSpec = Object.entries(existing.flags).filter(([flag]) => wanted[flag] === undefined)
  // Compare twice: with only the spec's config, then with the other running flags added, because k3s derives
  // some settings from those flags.
  const candidates = [
    ...changesBetween(running, settingsOf(configToFlags(wanted))).filter(
      ({ flag }) => wanted[flag] === undefined,
    ),
    ...changesBetween(running, settingsOf({ ...Object.fromEntries(outsideSpec), ...configToFlags(wanted) })),
  ].flatMap((change) => {
    const values = isHarmless(change, compared) ? undefined : valuesToKeep(change, compared)
    return values === undefined ? [] : [[change.flag, values] as const]
  })
  const unwritable = candidates.flatMap(([flag, values]) => (isWritable(values) ? [] : [flag]))
  const kept: K3sConfig = Object.fromEntries(
    candidates.flatMap(([flag, values]) => (unwritable.includes(flag) ? [] : [[flag, asValue(values)]])),
  )
  const next = settingsOf(configToFlags({ ...wanted, ...kept }))
  const changes = changesBetween(running, next).filter(({ flag }) => !unwritable.includes(flag))
  return {
    kept,
    listed: changes.filter((change) => isHarmless(change, compared)),
    conflicts: changes.flatMap((change) => (isHarmless(change, compared) ? [] : [change.flag])),
    unwritable,
    lacksSecondAddress: isDualStack(existing) === true && next['node-ip']?.length !== 2,
  }
}
