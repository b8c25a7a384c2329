import { expect, it } from 'vitest'
import { PodSpecSchema } from '../kubernetes/pod-spec.ts'
import { findHostTies, TargetNodeSchema } from './host-ties.ts'

const node = TargetNodeSchema.parse({
  metadata: { name: 'two' },
  status: { images: [{ names: ['docker.io/library/wiki:latest'] }] },
})
const mounting = (hostPath: object, readOnly = false) => ({
  volumes: [{ name: 'a', hostPath }],
  containers: [{ volumeMounts: [{ name: 'a', readOnly }] }],
})
const neverPulled = (image: string) => ({ containers: [{ image, imagePullPolicy: 'Never' }] })

it.each([
  ['running', { nodeName: 'one' }, [{ kind: 'node-name', isRequired: true }]],
  ['idle', { nodeName: 'one' }, [{ kind: 'node-name', isRequired: false }]],
  ['running', { nodeName: 'two' }, []],
  ['job', { nodeSelector: { disk: 'ssd' } }, [{ kind: 'node-selector' }]],
  ['running', { hostNetwork: true }, [{ kind: 'host-port' }]],
  ['running', neverPulled('shop:1'), [{ kind: 'image', value: 'shop:1' }]],
  ['running', neverPulled('wiki'), []],
  [
    'running',
    mounting({ path: '/dev/ttyUSB0', type: 'CharDevice' }),
    [{ isRequired: true, holdsData: false }],
  ],
  ['running', mounting({ path: '/srv/media' }), [{ isRequired: false, holdsData: true }]],
  [
    'running',
    mounting({ path: '/srv/media', type: 'Directory' }, true),
    [{ isRequired: true, holdsData: false }],
  ],
  ['running', mounting({ path: '/etc/localtime' }), [{ holdsData: false }]],
])('a %s workload with %j has the ties %j', (activity, spec, ties) =>
  expect(findHostTies({ name: 'web', activity, spec: PodSpecSchema.parse(spec) }, node)).toMatchObject(ties),
)
