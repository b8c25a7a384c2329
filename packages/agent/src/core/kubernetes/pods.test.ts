import { expect, it } from 'vitest'
import { podNotReadyReason } from './pods.ts'

const pod = (status: object): string => JSON.stringify({ kind: 'Pod', status })
const container = (state: object, more: object = {}): string =>
  pod({ containerStatuses: [{ ready: true }, { ready: false, state, ...more }] })

it.each([
  [
    container({ waiting: { reason: 'ImagePullBackOff', message: 'Back-off pulling image "x"' } }),
    'ImagePullBackOff: Back-off pulling image "x"',
  ],
  [
    container(
      { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 5m0s' } },
      { lastState: { terminated: { reason: 'Error', message: 'starting\n\nflag -x is unknown\n' } } },
    ),
    'CrashLoopBackOff: starting; flag -x is unknown',
  ],
  [
    container({ terminated: { reason: 'Error', message: 'Error: no such chart' } }),
    'Error: Error: no such chart',
  ],
  [container({ waiting: { reason: 'ContainerCreating' } }), null],
  [
    pod({ conditions: [{ type: 'PodScheduled', status: 'False', message: '0/1 nodes are available' }] }),
    'it has no host: 0/1 nodes are available',
  ],
  [pod({ reason: 'Evicted', message: 'the node was low on memory' }), 'Evicted: the node was low on memory'],
  [pod({}), null],
  ['ok', null],
])(
  "podNotReadyReason gives the reason that a pod isn't ready, or null if none shows, for %s",
  (text, reason) => expect(podNotReadyReason(text)).toBe(reason),
)
