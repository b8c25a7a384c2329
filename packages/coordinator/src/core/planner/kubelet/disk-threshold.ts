import { type ClusterSpec, isObject, type Role } from '@drover/protocol'
import { k3sOptionsFor, parseFileData, specFilesFor } from '@drover/protocol/spec'
import { kubeletArgOf } from '@drover/protocol/systems'
import { isReadByKubelet } from './users-settings.ts'

type Thresholds = Readonly<Record<string, unknown>>

const K3S_DEFAULTS: Thresholds = { 'nodefs.available': '5%', 'imagefs.available': '5%' }
const MIB = 2 ** 20

/** Parses a percentage of the disk, or a quantity such as 10Gi. The kubelet ignores 100%. */
const toMb = (threshold: unknown, sizeMb: number): number => {
  const [, number = '0', unit = '', binary] =
    /^([\d.]+(?:e\d+)?)([%kKMGT]?)(i)?$/.exec(String(threshold)) ?? []
  if (unit === '%') return number === '100' ? 0 : (sizeMb * Number(number)) / 100
  const power = ['', 'K', 'M', 'G', 'T'].indexOf(unit.toUpperCase())
  return (Number(number) * (binary === undefined ? 1000 : 1024) ** power) / MIB
}

type Disk = {
  readonly name: string
  readonly role: Role
  readonly sizeMb: number
  /** The kubelet arguments that an adoption has kept on the host, which override the spec's. */
  readonly keptArgs: readonly string[] | undefined
}

/** Returns the free space below which a host's kubelet evicts pods. */
export const evictionThresholdMbOf = (spec: ClusterSpec, { name, role, sizeMb, keptArgs }: Disk): number => {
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
  return Math.max(
    ...all.flatMap((one) => Object.keys(K3S_DEFAULTS).map((signal) => toMb(one[signal], sizeMb))),
  )
}
