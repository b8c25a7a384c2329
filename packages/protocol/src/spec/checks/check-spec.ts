import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { FieldError } from '../../resources/problem.ts'
import { checkAddons } from './addons.ts'
import { checkCni } from './cni.ts'
import { checkFiles } from './files.ts'
import { checkFirewallSpec } from './firewall.ts'
import { checkFolders } from './folders.ts'
import { checkHostSelection } from './hosts.ts'
import { checkLabels } from './labels.ts'
import { checkApiEndpointAndSans } from './names.ts'
import { checkNetwork } from './network.ts'
import { checkOptions } from './options.ts'
import { checkOsUpdates } from './os-updates.ts'
import { checkRegistries } from './registries.ts'
import { checkTimeZones } from './time-zones.ts'
import { checkK3sVersion } from './version.ts'
import { checkVip } from './vip.ts'
import { locateIssues, type YamlSource, type SpecIssue } from '../errors/spec-error.ts'

/** A semantic check of a spec that already matches the schema. */
export type SpecCheck = (spec: ClusterSpec) => readonly SpecIssue[]

const CHECKS: readonly SpecCheck[] = [
  checkK3sVersion,
  checkFolders,
  checkHostSelection,
  checkLabels,
  checkNetwork,
  checkApiEndpointAndSans,
  checkVip,
  checkCni,
  checkFirewallSpec,
  checkOptions,
  checkTimeZones,
  checkOsUpdates,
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
