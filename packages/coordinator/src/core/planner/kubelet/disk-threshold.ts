import { type ClusterSpec, isObject, type Role } from '@drover/protocol'
import { k3sOptionsFor, parseFileData, specFilesFor } from '@drover/protocol/spec'
import { type EvictionThreshold, kubeletArgOf } from '@drover/protocol/systems'
import { isReadByKubelet } from './users-settings.ts'

type Thresholds = Readonly<Record<string, unknown>>

const K3S_DEFAULTS: Thresholds = { 'nodefs.available': '5%', 'imagefs.available': '5%' }

/** Parses a percentage of the disk, or a quantity such as 10Gi. The kubelet ignores 100%. */
const parseThreshold = (threshold: unknown): EvictionThreshold => {
  const [, number = '0', unit = '', binary] =
    /^([\d.]+(?:e\d+)?)([%kKMGT]?)(i)?$/.exec(String(threshold)) ?? []
  const amount = Number(number) || 0
  if (unit === '%') return { perMille: amount === 100 ? 0 : Math.ceil(amount * 10), bytes: 0 }
  const power = ['', 'K', 'M', 'G', 'T'].indexOf(unit.toUpperCase())
  return { perMille: 0, bytes: Math.ceil(amount * (binary === undefined ? 1000 : 1024) ** power) }
}

type Kubelet = {
  readonly name: string
  readonly role: Role
  /** The kubelet arguments that an adoption has kept on the host, which override the spec's. */
  readonly keptArgs: readonly string[] | undefined
}

/** Returns the free space below which a host's kubelet evicts pods. */
export const evictionThresholdOf = (
  spec: ClusterSpec,
  { name, role, keptArgs }: Kubelet,
): EvictionThreshold => {
  const options = k3sOptionsFor(spec, role, name)
  const args = [options['kubelet-arg'] ?? [], keptArgs ?? []].flat()
  const files = specFilesFor(spec, { role, name, options })
    .filter(({ path, content }) => content.includes('eviction') && isReadByKubelet(path, args))
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
    .map(({ content }) => parseFileData(content))
    .filter(isObject)
  // Files are merged signal by signal, and an argument replaces them all.
  const thresholdsOf = (flag: string, field: string, defaults: Thresholds): Thresholds => {
    const arg = kubeletArgOf(args, flag)
    const entries =
      arg === undefined
        ? [defaults, ...files.map((file) => file[field])]
            .filter(isObject)
            .flatMap((one) => Object.entries(one))
        : arg.split(',').map((item) => item.trim().split('<') as [string, unknown])
    return Object.fromEntries(entries)
  }
  const all = [
    thresholdsOf('eviction-hard', 'evictionHard', K3S_DEFAULTS),
    thresholdsOf('eviction-soft', 'evictionSoft', {}),
  ]
  const parsed = all.flatMap((one) => Object.keys(K3S_DEFAULTS).map((signal) => parseThreshold(one[signal])))
  return {
    perMille: Math.max(...parsed.map(({ perMille }) => perMille)),
    bytes: Math.max(...parsed.map(({ bytes }) => bytes)),
  }
}
