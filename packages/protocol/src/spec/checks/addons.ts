import { type AddonSpec, MAX_SPEC_REQUEST_BYTES } from '../../resources/addon-spec.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'
import { KNOWN_ADDONS, knownAddon } from '../known-addons.ts'
import { validateManifest } from '../manifests/manifest-summary.ts'
import { parseAddressPool } from '../address-pool.ts'
import { k3sOptionsFor } from '../options/options.ts'
import { type AddonFieldError, chartErrors } from './charts.ts'

const FILE_NAME = /^\S+\.(?:ya?ml|json)$/i

const manifestError = (text: string): string | null => {
  if (FILE_NAME.test(text))
    return "names a file whose content isn't here: plan or apply the spec with drover, which brings it along"
  const { fault, secretError } = validateManifest(text)
  return fault ?? secretError
}

type Field = keyof AddonSpec

/** The fields that every chart add-on accepts. */
const CHART_FIELDS: readonly Field[] = [
  'name',
  'managed',
  'repository',
  'chart',
  'version',
  'namespace',
  'values',
  'auth',
  'ca',
  'plainHttp',
  'bootstrap',
  'timeout',
  'rollback',
]
const MANIFEST_FIELDS: readonly Field[] = ['name', 'managed', 'manifest', 'bootstrap', 'timeout']

const fieldErrors = (addon: AddonSpec): readonly AddonFieldError[] => {
  const { name, manifest, chart, repository } = addon
  const known = knownAddon(addon)
  if ((known ?? manifest ?? chart ?? repository) === undefined) {
    const names = Object.keys(KNOWN_ADDONS).join(', ')
    return [['name', `needs repository, chart and version, or a manifest: only ${names} are known by name`]]
  }
  const isManifest = known === undefined && manifest !== undefined
  const allowed = isManifest ? MANIFEST_FIELDS : [...CHART_FIELDS, ...(known?.fields ?? [])]
  const unexpected = (Object.keys(addon) as Field[]).filter((field) => !allowed.includes(field))
  return [
    ...unexpected.map(
      (field) => [field, `isn't for ${name}, which takes ${allowed.slice(1).join(', ')}`] as const,
    ),
    ...(isManifest ? [] : chartErrors(addon)),
  ]
}

const poolErrors = ({ pool = [] }: AddonSpec): readonly (readonly [number, string])[] =>
  pool.flatMap((text, at) =>
    parseAddressPool(text) === null
      ? [[at, "isn't a range: type the first and the last address, such as 10.0.0.100-10.0.0.150"] as const]
      : [],
  )

const nameError = ({ name }: AddonSpec, all: readonly AddonSpec[], at: number): string | null => {
  if (all.findIndex((other) => other.name === name) < at) return 'is listed twice'
  if (all.some((other) => other.auth?.password !== undefined && `${other.name}-login` === name))
    return "is the name of the file with another add-on's login: choose another"
  return name.endsWith('-crds') ? 'must not end in -crds: Drover names files of its own so' : null
}

const checkAddon = (addon: AddonSpec, all: readonly AddonSpec[], at: number): readonly SpecIssue[] => {
  const { name, manifest } = addon
  const path = ['addons', at]
  const reason = nameError(addon, all, at)
  if (reason !== null) return [{ path: [...path, 'name'], value: name, reason }]
  const manifestProblem = manifest === undefined ? null : manifestError(manifest)
  return [
    ...(addon.managed === false ? [] : fieldErrors(addon)).map(([field, why]) => ({
      path: [...path, field],
      ...(field === 'auth' || field === 'ca' ? {} : { value: addon[field] }),
      reason: why,
    })),
    ...poolErrors(addon).map(([index, why]) => ({
      path: [...path, 'pool', index],
      value: addon.pool?.[index],
      reason: why,
    })),
    ...(manifestProblem === null
      ? []
      : [{ path: [...path, 'manifest'], value: manifest, reason: manifestProblem }]),
  ]
}

const checkHelmController = (spec: ClusterSpec): readonly SpecIssue[] => {
  if (k3sOptionsFor(spec, 'server')['disable-helm-controller'] !== true) return []
  const reason = "is a Helm chart, which k3s can't install with disable-helm-controller: remove that option"
  return (spec.addons ?? []).flatMap(({ name, manifest, managed }, at) =>
    manifest === undefined && managed !== false
      ? [{ path: ['addons', at, 'name'], value: name, reason }]
      : [],
  )
}

/** Checks that add-ons have unique names and that k3s can apply them. */
export const checkAddons = (spec: ClusterSpec): readonly SpecIssue[] => {
  const { addons = [] } = spec
  // Limit the total size of the manifests. Several add-ons can name the same file, so the request size limit
  // doesn't bound it.
  const total = addons.reduce((sum, { manifest = '' }) => sum + manifest.length, 0)
  return total > MAX_SPEC_REQUEST_BYTES
    ? [{ path: ['addons'], reason: 'its manifests together are larger than 1 MiB: apply some with kubectl' }]
    : [...addons.flatMap((addon, at) => checkAddon(addon, addons, at)), ...checkHelmController(spec)]
}
