import type { ClusterSpec, FieldError } from '@drover/protocol'
import { checkAddons } from './checks/addons.ts'
import { checkFirewall } from './checks/firewall.ts'
import { checkHostSelection } from './checks/hosts.ts'
import { checkLabels } from './checks/labels.ts'
import { checkApiNames } from './checks/names.ts'
import { checkNetwork } from './checks/network.ts'
import { checkOptions } from './checks/options.ts'
import { checkTimeZones } from './checks/time-zones.ts'
import { checkK3sVersion } from './checks/version.ts'
import { checkVip } from './checks/vip.ts'
import { locateIssues, type YamlSource, type SpecIssue } from './fault.ts'

/** A semantic check of a spec that already matches the schema. */
export type SpecCheck = (spec: ClusterSpec) => readonly SpecIssue[]

const CHECKS: readonly SpecCheck[] = [
  checkK3sVersion,
  checkHostSelection,
  checkLabels,
  checkNetwork,
  checkApiNames,
  checkVip,
  checkFirewall,
  checkOptions,
  checkTimeZones,
  checkAddons,
]

/** Runs all semantic checks on a schema-valid spec, and returns the errors with their positions in the text. */
export const checkSpec = (source: YamlSource, spec: ClusterSpec): readonly FieldError[] =>
  locateIssues(
    source,
    CHECKS.flatMap((check) => check(spec)),
  )
