import type { Freed } from '@drover/protocol/maintenance'

type PodState = Freed['pods'][number]['state']

const POD_STATES: Readonly<Record<PodState, string>> = {
  freed: 'freed, and can start on another host',
  'local-volume': "deleted, but can't start elsewhere: its volume is on this host",
  tolerates: 'stays, because it tolerates the out-of-service taint',
  remains: 'not deleted yet',
}

/** Lists what `drover declare-off` has done to a Node's stateful pods and attached volumes. */
export const freedLines = ({ pods, volumes, omitted }: Freed): readonly string[] => [
  ...pods.map(({ name, state }) => `  pod ${name}: ${POD_STATES[state]}`),
  ...volumes.map(({ name, isDetached }) => `  volume ${name}: ${isDetached ? 'detached' : 'still attached'}`),
  ...(omitted === 0 ? [] : [`  and ${String(omitted)} more`]),
  ...(pods.length + volumes.length === 0 ? ['  no StatefulSet pod or volume was waiting for it'] : []),
]
