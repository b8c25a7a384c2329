import type { ClusterSpec, Fault } from '@drover/protocol'
import { checkAddons } from './checks/addons.ts'
import { checkFirewall } from './checks/firewall.ts'
import { checkHosts } from './checks/hosts.ts'
import { checkLabels } from './checks/labels.ts'
import { checkNames } from './checks/names.ts'
import { checkNetwork } from './checks/network.ts'
import { checkOptions } from './checks/options.ts'
import { checkTimeZones } from './checks/time-zones.ts'
import { checkVersion } from './checks/version.ts'
import { checkVip } from './checks/vip.ts'
import { faultsAt, type Source, type Wrong } from './fault.ts'

/** A semantic check of a spec that already matches the schema. */
export type Check = (spec: ClusterSpec) => readonly Wrong[]

const CHECKS: readonly Check[] = [
  checkVersion,
  checkHosts,
  checkLabels,
  checkNetwork,
  checkNames,
  checkVip,
  checkFirewall,
  checkOptions,
  checkTimeZones,
  checkAddons,
]

/**
 * Runs all semantic checks on a schema-valid spec, and returns the errors with their positions in the text.
 */
export const checkSpec = (source: Source, spec: ClusterSpec): readonly Fault[] =>
  faultsAt(
    source,
    CHECKS.flatMap((check) => check(spec)),
  )
