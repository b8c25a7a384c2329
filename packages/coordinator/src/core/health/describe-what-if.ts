import type { HostWhatIf, WhatIf } from '@drover/protocol/summary'
import type { Loss } from '../loss/cost-of-loss.ts'
import { describeObjectLoss, describeObstacles, describeVolumeLoss } from '../loss/describe-loss.ts'
import { formatFirst } from '../planner/cluster-state/names.ts'
import { describeOutcomes, describeStopped } from './describe-workloads.ts'

type Effects = Omit<HostWhatIf, 'lines' | 'loss'> & { readonly loss: Loss }
type Options = Pick<WhatIf, 'error' | 'omitted'> & { readonly now: number; readonly maxNames: number }

const COORDINATOR_TEXTS = {
  stops:
    "The coordinator runs there. k3s doesn't need it, but Drover would stop until the host returns or you run `drover coordinator restore`.",
  'fails-over': 'The coordinator runs there, and a standby would take over.',
} as const

/** An empty list proves nothing if the report was cut short. */
const describeWorkloads = (
  { host, workloads }: Effects,
  { error, omitted, maxNames }: Options,
): readonly string[] => {
  if (error !== null) return [`Its workloads and volumes can't be checked: ${error}.`]
  const stopped = describeStopped(workloads, omitted > 0)
  const none = omitted === 0 ? ['No workload would lose all its ready pods.'] : []
  return [
    ...(stopped === null ? none : [`No ready pod would be left for ${stopped}.`]),
    ...describeOutcomes(workloads, { host, maxNames }),
  ]
}

const describeVolumes = (
  { volumes, loss }: Effects,
  { error, omitted, now, maxNames }: Options,
): readonly string[] => {
  if (loss.volumes.length === 0)
    return error === null && omitted === 0 ? ['No volume exists only there.'] : []
  const replicas = new Set(volumes.filter(({ kind }) => kind === 'longhorn').map(({ name }) => name))
  const names = loss.volumes.map((volume) =>
    replicas.has(volume.name) ? `${volume.name} (Longhorn's last replica)` : describeVolumeLoss(volume, now),
  )
  return [`Data that exists only there: ${formatFirst(names, maxNames)}.`]
}

const describeObjects = ({ loss: { objects } }: Effects, { now }: Options): readonly string[] =>
  objects.loses === 'nothing'
    ? []
    : [
        [`The cluster's objects: ${describeObjectLoss(objects, now)}.`, ...describeObstacles(objects)].join(
          ' ',
        ),
      ]

/** Says what a host's loss would do to the coordinator, the workloads and their data. */
export const describeWhatIf = (effects: Effects, options: Options): string[] => [
  ...(effects.coordinator === null ? [] : [COORDINATOR_TEXTS[effects.coordinator]]),
  ...describeWorkloads(effects, options),
  ...describeVolumes(effects, options),
  ...describeObjects(effects, options),
]
