import { type ClusterSpec, wantsOsMaintenance } from '../../resources/cluster-spec.ts'
import type { FieldError } from '../../resources/problem.ts'
import { checkAddons } from './addons.ts'
import { checkAutoPatch } from './auto-patch.ts'
import { checkCni } from './cni.ts'
import { checkFiles } from './files.ts'
import { checkFirewallSpec } from './firewall.ts'
import { checkHostSelection, checkLabels } from './hosts.ts'
import { checkApiEndpointAndSans, checkNetwork, unroutableReason } from './network.ts'
import { checkOptions } from './options.ts'
import { checkRegistries } from './registries.ts'
import { locateIssues, type SpecIssue, type YamlSource } from '../errors/spec-error.ts'
import { wallClockOf } from '../../schedule/wall-clock.ts'
import { compareK3sVersions } from '../../k3s/version.ts'
import { OLDEST_ADOPTABLE_K3S, OLDEST_NEW_K3S } from '../../systems/features.ts'
import { k3sFoldersOf, unusableFolderReason } from '../../k3s/folders.ts'
import { type OptionSection, optionSectionsOf } from '../options/options.ts'
import { FAILOVER_MANIFEST } from '../../failover/index.ts'
import { VIP_SETTINGS } from '../../k3s/vip.ts'
import { cidrContains, cidrsIn, cidrStringsOverlap, familyOf, parseCidr } from '../../net/cidr.ts'
import { checkVolumeBackups } from './volume-backups.ts'

const vipError = ({ network }: ClusterSpec, address: string): string | null => {
  const own = (['pods', 'services'] as const).find((field) =>
    cidrsIn(network[field]).some((cidr) => cidrStringsOverlap(`${address}/32`, cidr)),
  )
  if (own !== undefined) return `lies in network.${own} ${network[own]}, which is only for the cluster itself`
  if (familyOf(cidrsIn(network.pods)[0] ?? '') !== 4)
    return "doesn't work yet for a cluster with IPv6 addresses, unless network.pods starts with an IPv4 range"
  const nodes = parseCidr(cidrsIn(network.node).find((cidr) => familyOf(cidr) === 4) ?? '')
  return nodes === null || cidrContains(nodes, address)
    ? unroutableReason(address)
    : `lies outside of network.node ${network.node ?? ''}, where the servers have their addresses`
}

/**
 * Checks that the virtual IP is an address that a server could have, and that the cluster doesn't already use
 * it.
 */
const checkVip = (spec: ClusterSpec): readonly SpecIssue[] => {
  const address = spec.vip?.address
  const reason = address === undefined ? null : vipError(spec, address)
  return reason === null ? [] : [{ path: ['vip', 'address'], value: address, reason }]
}

/** Returns the spec field that installs a manifest of this name. */
const fieldInstalling = (spec: ClusterSpec, name: string): string | null => {
  if (spec.vip?.by === 'kube-vip' && name === VIP_SETTINGS.manifest) return 'vip'
  return spec.workloadFailover !== false && name.startsWith(FAILOVER_MANIFEST) ? 'workloadFailover' : null
}

const checkReservedAddonNames = (spec: ClusterSpec): readonly SpecIssue[] =>
  (spec.addons ?? []).flatMap(({ name }, index) => {
    const field = fieldInstalling(spec, name)
    if (field === null) return []
    const reason = `is what ${field} installs: choose another name`
    return [{ path: ['addons', index, 'name'], value: name, reason }]
  })

const checkSection = ({ path: section, options }: OptionSection): readonly SpecIssue[] => {
  const kubeletOf = (option: string) => ({
    option,
    value: k3sFoldersOf({ 'kubelet-arg': options[option] }).kubelet,
    prefix: 'root-dir ',
    example: '/srv/kubelet',
  })
  const folders = [
    { option: 'data-dir', value: k3sFoldersOf(options).data, prefix: '', example: '/srv/k3s' },
    kubeletOf('kubelet-arg'),
    kubeletOf('kubelet-arg+'),
  ]
  return folders.flatMap(({ option, value, prefix, example }) => {
    const why = value === undefined ? undefined : unusableFolderReason(value)
    if (why === undefined) return []
    const reason = `${prefix}${why}; name a folder for this data alone${option === 'data-dir' ? ': type data-dir:' : ', such as'} ${example}`
    return [{ path: [...section, option], value, reason }]
  })
}

/** Rejects a `data-dir` or a kubelet `root-dir` whose contents an uninstall couldn't safely delete. */
const checkFolders = (spec: ClusterSpec): readonly SpecIssue[] => optionSectionsOf(spec).flatMap(checkSection)

/**
 * Rejects k3s versions that are too old for any cluster. Versions that are allowed only for an already
 * running cluster are checked by the plan.
 */
const checkK3sVersion = ({ k3s: { version } }: ClusterSpec): readonly SpecIssue[] =>
  compareK3sVersions(version, OLDEST_ADOPTABLE_K3S) < 0
    ? [
        {
          path: ['k3s', 'version'],
          value: version,
          reason: `is too old: a new cluster needs ${OLDEST_NEW_K3S} or later, and a running one v1.28 or later`,
        },
      ]
    : []

/** Rejects automatic OS updates without a window, because they would never run. */
const checkOsUpdates = (spec: ClusterSpec): readonly SpecIssue[] =>
  wantsOsMaintenance(spec) && spec.upgrade?.window === undefined
    ? [
        {
          path: ['osUpdates'],
          reason: 'needs a window to run in: add upgrade.window, such as Sat 02:00-05:00',
        },
      ]
    : []

/** Rejects unknown time zones in the schedules and the maintenance window. */
const checkTimeZones = ({ snapshots, volumeBackups, upgrade }: ClusterSpec): readonly SpecIssue[] =>
  [
    { path: ['snapshots', 'timeZone'], value: snapshots === false ? undefined : snapshots.timeZone },
    {
      path: ['volumeBackups', 'timeZone'],
      value: volumeBackups === false ? undefined : volumeBackups.timeZone,
    },
    { path: ['upgrade', 'timeZone'], value: upgrade?.timeZone },
  ]
    .filter(({ value }) => value !== undefined && wallClockOf(value) === null)
    .map((issue) => ({ ...issue, reason: "isn't a time zone: use a name such as UTC or Europe/Berlin" }))

/** A semantic check of a spec that already matches the schema. */
type SpecCheck = (spec: ClusterSpec) => readonly SpecIssue[]

const CHECKS: readonly SpecCheck[] = [
  checkK3sVersion,
  checkFolders,
  checkHostSelection,
  checkLabels,
  checkNetwork,
  checkApiEndpointAndSans,
  checkVip,
  checkReservedAddonNames,
  checkCni,
  checkFirewallSpec,
  checkOptions,
  checkTimeZones,
  checkOsUpdates,
  checkAutoPatch,
  checkVolumeBackups,
  checkAddons,
  checkFiles,
  checkRegistries,
]

/** Runs all semantic checks on a schema-valid spec, and returns the errors with their positions in the text. */
export const checkSpec = (source: YamlSource, spec: ClusterSpec): readonly FieldError[] =>
  locateIssues(
    source,
    CHECKS.flatMap((check) => check(spec)),
  )
