import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { moveHostSettings } from './replace-host-in-spec.ts'

it("a replacement takes over a host's settings, except for its addresses and names", () => {
  const options = {
    debug: true,
    v: 1,
    'node-external-ip': '203.0.113.7',
    'kubelet-arg+': ['max-pods=50', 'node-ip=10.0.0.12', 'provider-id=hcloud://7'],
    'kube-scheduler-arg': ['bind-address=0.0.0.0'],
  }
  const spec = buildSpec({
    servers: { names: ['one', 'two'] },
    nodes: { two: { labels: { disk: 'ssd' }, address: '10.0.0.12', options }, spare: { options: { v: 2 } } },
  })
  expect(moveHostSettings(spec, 'two', 'spare').nodes).toEqual({
    spare: {
      labels: { disk: 'ssd' },
      options: {
        debug: true,
        v: 2,
        'kubelet-arg+': ['max-pods=50'],
        'kube-scheduler-arg': ['bind-address=0.0.0.0'],
      },
    },
  })
})
