import { formatMessage } from '../messages/format-message.ts'
import { remedyFor } from '../messages/remedies.ts'
import type { Finding } from '../planner/plan.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import type { FieldError } from '../resources/problem.ts'
import { normalizePastedYaml } from '../text/normalize-pasted-text.ts'
import { addonFindingsIn } from './checks/addon-findings.ts'
import { checkEvenCount, checkPoolIsFree } from './checks/spec-findings.ts'
import { versionFindingsIn } from './checks/version-findings.ts'
import { locateIssue, MAX_SPEC_ERRORS, type SpecPath } from './errors/spec-error.ts'
import { NEWEST_KNOWN_K3S_MINOR } from '../k3s/version.ts'
import type { SpecFiles } from './parse/inline-files.ts'
import { type ParsedSpec, parseSpec } from './parse/parse-spec.ts'
import { readYaml } from './parse/read-yaml.ts'
import { chooseRelease } from './release/choose-release.ts'

/** A remark on a spec that doesn't make it invalid. */
export type SpecRemark = { readonly level: 'warning' | 'info'; readonly message: string }

/** The result of checking a spec without a coordinator. The spec is valid if there are no errors. */
export type OfflineSpecCheck = {
  /** The cluster's name, or null if the spec can't be read that far. */
  readonly cluster: string | null
  readonly errors: readonly FieldError[]
  readonly remarks: readonly SpecRemark[]
}

/** What an offline check can't know, and only a plan checks. */
export const PLAN_ONLY_CHECKS: readonly string[] = [
  'that the hosts exist and can run k3s',
  'that the networks, addresses and ports fit the hosts',
  'that the k3s release and Helm charts are available',
  'that a running cluster can take the change',
]

/** Returns the newest release that a version alias could ever stand for. */
const newestReleaseFor = (alias: string): string => {
  const line = alias.startsWith('v') ? alias : NEWEST_KNOWN_K3S_MINOR
  return `${line}${line.split('.').length === 2 ? '.999' : ''}+k3s9`
}

/**
 * Parses a spec with a placeholder release for its version alias, because only the coordinator can look the
 * alias up. `restore` puts the alias back into a text that names the placeholder.
 */
const parseWithoutLookup = (
  text: string,
  files: SpecFiles,
): { readonly parsed: ParsedSpec; readonly restore: (text: string) => string } => {
  const parsed = parseSpec(text, null, files)
  if (parsed.spec !== null || parsed.asked === undefined) return { parsed, restore: (same) => same }
  const { asked } = parsed
  const version = newestReleaseFor(asked.word)
  const release = chooseRelease(asked, { approved: null, upgrade: false, cached: [version], upstream: null })
  return { parsed: parseSpec(text, release, files), restore: (one) => one.replaceAll(version, asked.typed) }
}

/** Parses a spec without a coordinator, so its k3s version may be a placeholder. Null if it is invalid. */
export const parseSpecOffline = (text: string, files: SpecFiles): ClusterSpec | null =>
  parseWithoutLookup(text, files).parsed.spec

/**
 * With `mayBeRunning`, a setting that the k3s version doesn't support is only a warning. The cluster may
 * already run with that setting, so the plan decides whether to refuse it.
 */
export type OfflineCheckOptions = { readonly mayBeRunning?: boolean }

/**
 * Returns the findings about the k3s version. With an alias such as `stable` they are only warnings, because
 * a running cluster may have an older minor version than the placeholder release.
 */
const findingsForVersion = (
  spec: ClusterSpec,
  alias: string | null,
  { mayBeRunning = false }: OfflineCheckOptions,
): readonly (readonly [SpecPath, Finding])[] =>
  versionFindingsIn(spec).map(([path, one]) => [
    path,
    !mayBeRunning && (alias === null || alias.startsWith('v')) ? one : { ...one, level: 'asks' },
  ])

const findingsIn = (spec: ClusterSpec): readonly (readonly [SpecPath, Finding])[] => {
  const at = (path: SpecPath, findings: readonly Finding[]) => findings.map((one) => [path, one] as const)
  const endpoint = spec.vip?.address ?? spec.apiEndpoint ?? ''
  return [
    ...at(['servers', spec.servers.names === undefined ? 'count' : 'names'], checkEvenCount(spec)),
    ...at(['addons'], addonFindingsIn(spec).slice(0, MAX_SPEC_ERRORS)),
    ...(spec.addons ?? []).flatMap(({ pool = [] }, addon) =>
      pool.flatMap((text, index) =>
        at(['addons', addon, 'pool', index], checkPoolIsFree(text, [[endpoint, 'the API endpoint']])),
      ),
    ),
  ]
}

const withRemedy = ({ said }: Finding): string =>
  [formatMessage(said), remedyFor(said)].filter((part) => part !== null).join(': ')

/**
 * Runs every check of a spec that needs no hosts, with the code that the coordinator runs for a plan. `files`
 * has the contents of the manifest files that the spec names. It never throws.
 */
export const checkSpecOffline = (
  text: string,
  files: SpecFiles = {},
  options: OfflineCheckOptions = {},
): OfflineSpecCheck => {
  const { parsed, restore } = parseWithoutLookup(text, files)
  if (parsed.spec === null) {
    const errors = parsed.faults.map((error) => ({
      ...error,
      reason: restore(error.reason),
      value: error.value === null ? null : restore(error.value),
    }))
    return { cluster: null, errors, remarks: [] }
  }
  const { source } = readYaml(normalizePastedYaml(text))
  const findings = [
    ...findingsIn(parsed.spec),
    ...findingsForVersion(parsed.spec, parsed.versionWord, options),
  ]
  const notes = parsed.notes.filter(({ said }) => !said.code.startsWith('spec.release.'))
  return {
    cluster: parsed.spec.cluster,
    errors: findings
      .filter(([, { level }]) => level === 'fatal')
      .map(([path, one]) => locateIssue(source, { path, reason: withRemedy(one) })),
    remarks: [...notes, ...findings.map(([, one]) => one)]
      .filter(({ level }) => level !== 'fatal')
      .map((one) => ({
        level: one.level === 'asks' ? 'warning' : 'info',
        message: restore(withRemedy(one)),
      })),
  }
}
