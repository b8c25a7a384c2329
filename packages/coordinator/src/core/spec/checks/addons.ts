import { type AddonSpec, type ClusterSpec, MAX_SPEC_REQUEST } from '@drover/protocol'
import type { Wrong } from '../fault.ts'
import { KNOWN_ADDONS, knownAddon } from '../known-addons.ts'
import { checkedManifest } from '../manifest-summary.ts'
import { poolOf } from '../pool.ts'

const FILE_NAME = /^\S+\.(?:ya?ml|json)$/i

const wrongManifest = (text: string): string | null => {
  if (FILE_NAME.test(text))
    return "names a file whose content isn't here: plan or apply the spec with drover, which brings it along"
  return checkedManifest(text).fault
}

type Field = keyof AddonSpec

/** The fields that every chart add-on accepts. */
const OF_CHARTS: readonly Field[] = ['name', 'version', 'chart', 'values']
const OF_MANIFESTS: readonly Field[] = ['name', 'manifest']

const wrongFields = (addon: AddonSpec): readonly (readonly [Field, string])[] => {
  const { name, manifest } = addon
  const known = knownAddon(addon)
  const takes = known === undefined ? OF_MANIFESTS : [...OF_CHARTS, ...known.takes]
  const odd = (Object.keys(addon) as Field[]).filter((field) => !takes.includes(field))
  if (known === undefined && manifest === undefined) {
    const names = Object.keys(KNOWN_ADDONS).join(', ')
    return [['name', `needs manifest, with its Kubernetes objects: only ${names} are known by name`]]
  }
  return odd.map((field) => [field, `isn't for ${name}, which takes ${takes.slice(1).join(', ')}`])
}

const wrongPools = ({ pool = [] }: AddonSpec): readonly (readonly [number, string])[] =>
  pool.flatMap((text, at) =>
    poolOf(text) === null
      ? [[at, "isn't a range: type the first and the last address, such as 10.0.0.100-10.0.0.150"] as const]
      : [],
  )

const wrongName = ({ name }: AddonSpec, isSecond: boolean): string | null => {
  if (isSecond) return 'is listed twice'
  return name.endsWith('-crds') ? 'must not end in -crds: Drover names files of its own so' : null
}

const wrongWith = (addon: AddonSpec, all: readonly AddonSpec[], at: number): readonly Wrong[] => {
  const { name, manifest } = addon
  const path = ['addons', at]
  const reason = wrongName(addon, all.findIndex((other) => other.name === name) < at)
  if (reason !== null) return [{ path: [...path, 'name'], value: name, reason }]
  const unfit = manifest === undefined ? null : wrongManifest(manifest)
  return [
    ...wrongFields(addon).map(([field, why]) => ({
      path: [...path, field],
      value: addon[field],
      reason: why,
    })),
    ...wrongPools(addon).map(([index, why]) => ({
      path: [...path, 'pool', index],
      value: addon.pool?.[index],
      reason: why,
    })),
    ...(unfit === null ? [] : [{ path: [...path, 'manifest'], value: manifest, reason: unfit }]),
  ]
}

/** Checks that add-ons have unique names and that k3s can apply them. */
export const checkAddons = ({ addons = [] }: ClusterSpec): readonly Wrong[] => {
  // Several add-ons can name the same file, so the request size limit doesn't bound this total.
  const total = addons.reduce((sum, { manifest = '' }) => sum + manifest.length, 0)
  return total > MAX_SPEC_REQUEST
    ? [{ path: ['addons'], reason: 'its manifests together are larger than 1 MiB: apply some with kubectl' }]
    : addons.flatMap((addon, at) => wrongWith(addon, addons, at))
}
