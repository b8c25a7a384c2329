import { formatDuration, type HostWhatIf, type WhatIf } from '@drover/protocol/summary'
import { formatFirst } from '../planner/cluster-state/names.ts'
import { describeOutcomes, describeStopped } from './describe-workloads.ts'

type Effects = Omit<HostWhatIf, 'lines'>
type Options = Pick<WhatIf, 'error' | 'omitted'> & { readonly now: number; readonly maxNames: number }

const COORDINATOR_TEXTS = {
  stops:
    "The coordinator runs there. k3s doesn't need it, but Drover would stop until the host returns or you run `drover coordinator restore`.",
  'fails-over': 'The coordinator runs there, and a standby would take over.',
} as const

const describeVolume = (
  { name, kind, backupAt, backupOnlyHere }: HostWhatIf['volumes'][number],
  now: number,
): string => {
  if (kind === 'longhorn') return `${name} (Longhorn's last replica)`
  if (backupAt === null) return `${name} (no backup)`
  return `${name} (backed up ${formatDuration(now - backupAt)} ago${backupOnlyHere ? ', with no current copy elsewhere' : ''})`
}

const describeData = ({ volumes }: Effects, { now, maxNames }: Options): string => {
  const names = volumes.map((volume) => describeVolume(volume, now))
  return `Data that exists only there: ${formatFirst(names, maxNames)}.`
}

/** An empty list proves nothing if the report was cut short. */
const describeApplications = (effects: Effects, options: Options): readonly string[] => {
  const { host, workloads, volumes } = effects
  const { error, omitted, maxNames } = options
  if (error !== null) return [`Its workloads and volumes can't be checked: ${error}.`]
  const stopped = describeStopped(workloads, omitted > 0)
  const ifComplete = (text: string): readonly string[] => (omitted === 0 ? [text] : [])
  return [
    ...(stopped === null
      ? ifComplete('No workload would lose all its ready pods.')
      : [`No ready pod would be left for ${stopped}.`]),
    ...describeOutcomes(workloads, { host, maxNames }),
    ...(volumes.length === 0 ? ifComplete('No volume exists only there.') : [describeData(effects, options)]),
  ]
}

/** Says what a host's loss would do to the coordinator, the workloads and their data. */
export const describeWhatIf = (effects: Effects, options: Options): string[] => [
  ...(effects.coordinator === null ? [] : [COORDINATOR_TEXTS[effects.coordinator]]),
  ...describeApplications(effects, options),
]
