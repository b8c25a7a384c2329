// Finds the feature gates, flags, options and APIs that a spec uses but its k3s version doesn't support.
// These are findings instead of parse errors, because only a plan knows whether the cluster already runs with
// them.
import { isObject } from '../../base/json.ts'
import type { K3sConfig } from '../../k3s/config.ts'
import { parseK3sVersion } from '../../k3s/version.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../planner/plan.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { firstReleaseWith } from '../../systems/features.ts'
import type { SpecPath } from '../errors/spec-error.ts'
import { fieldAt } from '../manifests/manifest-objects.ts'
import { summarizeApprovedManifest } from '../manifests/manifest-summary.ts'
import { createDocumentParser } from '../manifests/manifest-yaml.ts'
import { findRemovedObjects } from '../manifests/removed-apis.ts'
import {
  COMPONENT_FLAGS,
  REMOVED_ADMISSION_PLUGINS,
  REMOVED_K3S_OPTIONS,
  REMOVED_RUNTIME_CONFIG,
} from '../options/component-flags.ts'
import { FEATURE_GATES, parseFeatureGates } from '../options/feature-gates.ts'
import type { Lifetime } from '../options/lifetime.ts'
import {
  itemsOf,
  optionNameOf,
  type OptionSetting,
  parseSetting,
  settingsIn,
} from '../options/option-names.ts'
import {
  findOption,
  k3sOptionsFor,
  type OptionSection,
  optionSectionsOf,
  packagedChartsOf,
} from '../options/options.ts'

type LocatedFinding = readonly [SpecPath, Finding]

/** The field that contains a name, and the k3s version that has to accept the name. */
type FieldAndVersion = { readonly field: string; readonly version: string }

type SettingUse = {
  readonly what: string
  readonly name: string
  readonly lifetime: Lifetime | undefined
  readonly isOn?: boolean
}

const minorName = (minor: number): string => `v1.${String(minor)}`

const checkSettingLifetime = (
  { what, name, lifetime = {}, isOn }: SettingUse,
  { field, version }: FieldAndVersion,
): readonly Finding[] => {
  const { added = 0, locked, removed = Infinity } = lifetime
  const [, minor] = parseK3sVersion(version)
  if (removed <= minor) {
    const said = createMessage('finding.option.removed', { what, name, field, since: minorName(removed) })
    return [{ level: 'fatal', said, on: [] }]
  }
  // Only a warning, because patch releases of an older minor version sometimes get a new gate too.
  if (added > minor) {
    const said = createMessage('finding.option.too-new', { what, name, field, since: minorName(added) })
    return [{ level: 'asks', said, on: [] }]
  }
  if (locked === undefined || locked.since > minor || locked.to === isOn) return []
  const args = { name, field, state: locked.to ? 'off' : 'on', since: minorName(locked.since) }
  return [{ level: 'fatal', said: createMessage('finding.option.locked', args), on: [] }]
}

const gateUse = ([name, value]: readonly [string, unknown]): SettingUse => ({
  what: 'feature gate',
  name,
  lifetime: FEATURE_GATES.get(name),
  isOn: /^[tT1]/.test(String(value)),
})

const usesInValue = ({ flag, value }: OptionSetting): readonly SettingUse[] => {
  if (flag === 'feature-gates') return [...new Map(parseFeatureGates(value))].map(gateUse)
  const names = value.split(',').map((item) => item.replace(/=.*/, '').trim())
  if (flag === 'enable-admission-plugins' || flag === 'disable-admission-plugins')
    return names.map((name) => ({
      what: 'admission plugin',
      name,
      lifetime: REMOVED_ADMISSION_PLUGINS.get(name),
    }))
  if (flag !== 'runtime-config') return []
  return names
    .map((name) => name.split('/').slice(0, 2).join('/'))
    .map((name) => ({ what: 'API version', name, lifetime: REMOVED_RUNTIME_CONFIG.get(name) }))
}

/** Unlike the Kubernetes components, etcd still starts if it is given a setting that has been removed. */
const findingsInEtcdSetting = (name: string, { field, version }: FieldAndVersion): readonly Finding[] => {
  const removed = COMPONENT_FLAGS['etcd-arg']?.get(name)?.removed
  if (removed === undefined || removed > parseK3sVersion(version)[1]) return []
  const said = createMessage('finding.option.etcd-removed', { name, field, since: minorName(removed) })
  return [{ level: 'asks', said, on: [] }]
}

const findingsInArgument = (setting: OptionSetting, place: FieldAndVersion): readonly Finding[] => {
  const { option, flag } = setting
  const component = findOption(option, '')?.component
  if (flag === null || component === undefined) return []
  if (component === 'etcd') return findingsInEtcdSetting(flag, place)
  const own = { what: `${component} flag`, name: flag, lifetime: COMPONENT_FLAGS[option]?.get(flag) }
  return [own, ...usesInValue(setting)].flatMap((use) => checkSettingLifetime(use, place))
}

const asWarning = (finding: Finding): Finding => ({ ...finding, level: 'asks' })

const DISABLED_BY: Readonly<Record<string, string>> = {
  'kube-cloud-controller-manager-arg': 'disable-cloud-controller',
  'kube-controller-manager-arg': 'disable-controller-manager',
  'kube-proxy-arg': 'disable-kube-proxy',
  'kube-scheduler-arg': 'disable-scheduler',
}

const isDisabled = (spec: ClusterSpec, option: string, host?: string): boolean =>
  k3sOptionsFor(spec, 'server', host)[DISABLED_BY[option] ?? ''] === true

/**
 * True if a component emulates an older Kubernetes version. Only the feature gates that were locked in that
 * older version are then locked.
 */
const isEmulating = (config: K3sConfig): boolean =>
  settingsIn(config).some(({ flag }) => flag === 'emulated-version')

/** Returns the complete options of the hosts that a section is for. */
const configsOf = (spec: ClusterSpec, { role, host }: OptionSection): readonly K3sConfig[] =>
  (['server', 'agent'] as const)
    .filter((one) => (role ?? one) === one && (one === 'server' || spec.agents !== undefined))
    .map((one) => k3sOptionsFor(spec, one, host))

const findingsInArguments = (
  spec: ClusterSpec,
  section: OptionSection,
  key: string,
): readonly LocatedFinding[] => {
  const option = optionNameOf(key)
  const path = [...section.path, key]
  const value = section.options[key]
  const place = { field: path.join('.'), version: spec.k3s.version }
  return itemsOf(value).flatMap((item, index) =>
    findingsInArgument(parseSetting(option, item), place).map((finding): LocatedFinding => {
      const configs = configsOf(spec, section).filter((config) => itemsOf(config[option]).includes(item))
      const stopsK3s =
        !isDisabled(spec, option, section.host) &&
        configs.some((config) => finding.said.code !== 'finding.option.locked' || !isEmulating(config))
      return [Array.isArray(value) ? [...path, index] : path, stopsK3s ? finding : asWarning(finding)]
    }),
  )
}

const REPLACEMENTS: Readonly<Record<string, string>> = {
  docker: '; move these hosts to containerd first',
  'no-deploy': '; list the components under disable instead',
  'no-flannel': '; set network.flannel: none instead',
}

const findingsInOption = (
  spec: ClusterSpec,
  section: OptionSection,
  key: string,
): readonly LocatedFinding[] => {
  const name = optionNameOf(key)
  const path = [...section.path, key]
  const field = section.path.join('.')
  const first = firstReleaseWith(`option ${name}`, spec.k3s.version)
  if (first !== null) {
    const said = createMessage('finding.option.k3s-lacks', { name, field, first })
    return [[path, { level: 'fatal', said, on: [] }]]
  }
  const removed = REMOVED_K3S_OPTIONS.get(name)?.removed
  if (removed === undefined) return findingsInArguments(spec, section, key)
  if (removed > parseK3sVersion(spec.k3s.version)[1]) return []
  const args = { name, field, since: minorName(removed), hint: REPLACEMENTS[name] ?? '' }
  // A server that skips docker would start its pods a second time, in containerd.
  const isFatal = name === 'docker' || (section.role === 'agent' && spec.agents !== undefined)
  const level = isFatal ? 'fatal' : 'asks'
  return [[path, { level, said: createMessage('finding.option.k3s-removed', args), on: [] }]]
}

const kubeletGatesIn = (content: string): readonly SettingUse[] => {
  const parsed = content.includes('KubeletConfiguration') ? createDocumentParser()(content) : { value: null }
  const gates = 'value' in parsed ? fieldAt(parsed.value, 'featureGates') : undefined
  return isObject(gates) ? Object.entries(gates).map(gateUse) : []
}

const isReadByKubelet = (spec: ClusterSpec, path: string): boolean =>
  /\/kubelet\.conf\.d\/.*\.conf$/.test(path) ||
  optionSectionsOf(spec)
    .flatMap(({ options }) => settingsIn(options))
    .some(({ option, flag, value }) => option === 'kubelet-arg' && flag === 'config' && value === path)

const findingsInFiles = (spec: ClusterSpec): readonly LocatedFinding[] =>
  (spec.files ?? []).flatMap(({ path, content }, index) =>
    kubeletGatesIn(content)
      .flatMap((use) =>
        checkSettingLifetime(use, { field: `featureGates in ${path}`, version: spec.k3s.version }),
      )
      .map((one): LocatedFinding => [['files', index], isReadByKubelet(spec, path) ? one : asWarning(one)]),
  )

const findingsInManifests = ({ addons = [], k3s }: ClusterSpec): readonly LocatedFinding[] =>
  addons.flatMap(({ name: addon, manifest }, index) => {
    const all = manifest === undefined ? [] : summarizeApprovedManifest(manifest).outdatedObjects
    return findRemovedObjects(all, k3s.version).map((removed): LocatedFinding => {
      const said = createMessage('finding.removed-api.manifest', { addon, ...removed })
      return [['addons', index], { level: 'asks', said, on: [] }]
    })
  })

const findingsInCharts = (spec: ClusterSpec): readonly LocatedFinding[] =>
  k3sOptionsFor(spec, 'server')['disable-helm-controller'] === true &&
  packagedChartsOf(spec).includes('gateway-api-crd')
    ? [[['serverOptions'], { level: 'asks', said: createMessage('finding.chart-without-helm'), on: [] }]]
    : []

/** Limits the number of findings, so that the plan stays readable for any spec. */
const MAX_FINDINGS = 50

/**
 * Returns a finding, with its place in the spec, for each thing that the spec's k3s version doesn't support.
 * A finding is fatal only if the problem would stop k3s, or k3s would skip an option that it doesn't have
 * yet.
 */
export const versionFindingsIn = (spec: ClusterSpec): readonly LocatedFinding[] =>
  [
    ...optionSectionsOf(spec).flatMap((section) =>
      Object.keys(section.options).flatMap((key) => findingsInOption(spec, section, key)),
    ),
    ...findingsInCharts(spec),
    ...findingsInFiles(spec),
    ...findingsInManifests(spec),
  ]
    .toSorted(([, a], [, b]) => Number(b.level === 'fatal') - Number(a.level === 'fatal'))
    .slice(0, MAX_FINDINGS)

/** Checks the component arguments that a host has outside the spec. `where` names the file that holds them. */
export const findingsInSettings = (spec: ClusterSpec, config: K3sConfig, where: string): readonly Finding[] =>
  settingsIn(config).flatMap((setting) =>
    findingsInArgument(setting, { field: `${setting.option} in ${where}`, version: spec.k3s.version }).map(
      (finding) => (isDisabled(spec, setting.option) ? asWarning(finding) : finding),
    ),
  )
